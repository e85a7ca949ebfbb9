### The detail of an invalid field in the API; see api/src/problem/field.rs.
### The id is detail-CODE, or detail-limit-CODE with $min and $max. Add -FIELD for one field.

## With limits

detail-limit-required = 비워 둘 수 없습니다
detail-limit-out_of_range = { $min } 이상 { $max } 이하여야 합니다
detail-limit-out_of_range-delta = 0이 아니고 { $min } 이상 { $max } 이하인 수량이어야 합니다
detail-limit-out_of_range-quantity = 한 상품의 모든 줄을 합해 { $min } 이상 { $max } 이하여야 합니다
detail-limit-out_of_range-tax_basis_points = { $min } 이상 { $max } 이하여야 합니다. 1900은 19%입니다
detail-limit-out_of_range-countries = 국가가 { $min }개 이상 { $max }개 이하여야 합니다
detail-limit-out_of_range-lines = 줄이 { $min }개 이상 { $max }개 이하여야 합니다
detail-limit-out_of_range-options = Size와 같은 옵션이 { $min }개 이상 { $max }개 이하여야 합니다
detail-limit-out_of_range-variants = 옵션 상품이 { $min }개 이상 { $max }개 이하여야 합니다
detail-limit-too_long = { $max }자 이하여야 합니다
detail-limit-too_long-body = 암호화했을 때 { $max }바이트 이하여야 합니다
detail-limit-too_long-address = 너무 깁니다. 한도는 { $max }자이며, 암호화되는 주소는 { $max }바이트입니다
detail-limit-too_long-images = 사진이 { $max }장 이하여야 합니다
detail-limit-too_long-shipping = 규칙이 { $max }개 이하여야 합니다
detail-limit-too_long-wishlist = 한 번에 주문할 줄이 { $max }개 이하여야 합니다
detail-limit-too_many-networks = 네트워크가 { $max }개 이하여야 합니다
detail-limit-too_many-keys = 클러스터의 키는 최대 { $max }개입니다. 이전 키가 폐기될 때까지 기다려 주세요
detail-limit-too_many-versions = 마스터 키의 버전은 최대 { $max }개입니다
detail-limit-too_many_variants = 옵션 상품이 이미 최대 개수인 { $max }개입니다

## Without limits

detail-required = 필수 항목입니다
detail-required-body = 필드를 하나 이상 보내 주세요
detail-required-address = 배송해야 하는 주문이므로 필수 항목입니다
detail-invalid = 사용할 수 없는 값입니다
detail-invalid-currency = 상품 또는 판매의 통화와 같아야 합니다
detail-invalid-owner_id = 활성 사용자여야 합니다
detail-invalid-provider_ref = 결제사가 발급한 결제 ID여야 합니다
detail-hidden_characters = 보이는 문자가 있어야 하고, 제어 문자나 글 방향을 바꾸는 문자는 없어야 합니다
detail-too_long = 너무 깁니다
detail-too_many = 항목이 너무 많습니다
detail-too_many-body = 상점의 웹훅은 최대 32개, API 키는 최대 1000개입니다
detail-out_of_range = 범위를 벗어났습니다
detail-out_of_range-pay_by = 새 기한은 현재 기한보다 늦고 지금부터 14일(upgrade finalize 전에는 1일) 이내여야 합니다
detail-out_of_range-add_seconds = { detail-out_of_range-pay_by }
detail-out_of_range-closes_at = opens_at보다 늦은 미래 시각이어야 합니다
detail-out_of_range-day = UTC 기준으로 오늘보다 늦을 수 없습니다
detail-out_of_range-after = 이미 발생한 이벤트여야 합니다
detail-out_of_range-amount = 0보다 커야 합니다
detail-out_of_range-to = 바로 다음 기능 레벨이어야 합니다
detail-needs_allow_past = 판매가 이미 끝났거나, 시작 시각이 하루 넘게 지났거나 5년 넘게 남았습니다. 의도한 것이라면 "allow_past": true를 보내 주세요
detail-needed_by_draw = 추첨 판매에는 대기열이 있어야 합니다
detail-after_opening = opens_at보다 일러야 합니다
detail-not_in_order = 이 주문의 한 줄을 가리켜야 합니다. sale_id가 있는 줄은 sale_id로 지정해 주세요
detail-inherited = 옵션 상품은 상위 상품의 값을 따릅니다. 상위 상품에서 변경해 주세요
detail-unknown_terms = GET /v1/shop의 terms_version이거나 그 이전 버전이어야 합니다
detail-needs_parent = 옵션 상품에만 옵션이 있습니다
detail-is_variant = 옵션 상품입니다. 상위 상품을 지정해 주세요
detail-has_stock = 자체 재고나 판매 이력이 있습니다. 상위 상품은 재고 0으로 만들어 주세요
detail-not_a_variant = 판매 상품의 옵션 상품이어야 합니다
detail-duplicate = 이미 있습니다
detail-not_found = 업로드된 사진이 아닙니다
detail-other_currency = 상점의 통화여야 하고 모든 규칙에서 같아야 합니다
detail-no_units = 돌려받는 수량이 없는 환불입니다. lines를 보내거나 restock을 빼 주세요
detail-too_precise = Stripe는 이 통화를 10 단위로만 환불합니다. 0으로 끝나는 금액을 보내 주세요
detail-expired = 그 이후의 이벤트는 더 이상 보관되지 않습니다
detail-unchanged = 이전과 같습니다
detail-blocked = 차단되었거나 삭제된 사용자입니다
detail-not_a_customer = 직원입니다. 고객을 지정해 주세요
detail-account_required = 계정이 있는 사용자만 직원이 될 수 있습니다
detail-more_than_ordered = 주문에 남아 있는 해당 상품의 수량보다 많습니다
detail-not_allowed = 키 소유자에게 없는 권한이 있습니다
detail-not_another_variant = 같은 상품의 다른 옵션이어야 하며, 다른 판매의 옵션은 안 됩니다
detail-not_available = 이 금액이나 통화를 받지 않습니다
detail-not_in_sale = 결제 전에는 같은 판매에 포함된 옵션이어야 합니다
detail-not_its_variants = 상품의 모든 옵션을 한 번씩 지정해야 합니다
detail-not_of_this_sale = 이 판매의 입장 코드가 아닙니다. 오타가 없는지 확인해 주세요
detail-not_returnable = 반품할 수 있는 수량보다 많습니다
detail-not_smaller = 이 파일보다 용량이 큰 사진이어야 합니다
detail-already_published = 공개된 판매는 초안으로 되돌릴 수 없습니다. 대신 일시 중지하세요
detail-only_lower = 줄일 수만 있습니다. 늘리려면 대기를 취소하고 다시 신청하세요
detail-other_price = 가격이 다릅니다. 환불한 뒤 새로 주문하세요
detail-password_required = 직원에게는 비밀번호가 필요합니다. 사용자가 먼저 비밀번호를 설정해야 합니다
detail-postponed_too_often = 이 추첨은 최대 횟수인 100번 연기되었습니다. 판매를 종료하고 새로 만들어 주세요
detail-too_many_lines = 주문 항목이 20개를 넘게 됩니다. 해당 수량을 환불하고 새로 주문해 주세요
detail-refused-character = 제어 문자는 쓸 수 없습니다: { $line ->
    [0] 값에
   *[other] { $line }번째 줄에
} { $character } 문자가 있습니다
detail-in_the_future = 미래 시각일 수 없습니다
detail-too_long_ago = 최근 366일 이내여야 합니다
detail-already_recorded = 이미 이 주문에 기록된 참조 번호입니다. 다른 입금이라면 다른 참조 번호를 입력하세요
detail-more_than_announced = 반품 요청된 수량보다 많습니다
detail-only_with_accept = accept와 함께만 보낼 수 있습니다
detail-would_end_places = 배송비와 통화가 다른 상품을 기다리는 고객의 대기가 종료됩니다. 먼저 해당 판매를 종료해 주세요
detail-handed_over = 이미 전달한 상품입니다
detail-bought_separately = 이 주문에는 판매 밖에서 구매한 같은 옵션이 이미 있습니다
detail-sale_keeps_price = 판매에 기존 가격이 유지됩니다. 새 가격의 적용 대상을 지정해 주세요: sales, all 또는 product
detail-variants_keep_prices = 모든 옵션에 개별 가격이 있습니다. 새 가격의 적용 대상을 지정해 주세요: variants, all 또는 product
detail-sale_time_passed = 이 상품의 판매가 바로 종료되거나 응모 없이 추첨됩니다. 먼저 판매 시간을 변경해 주세요
detail-draw_without_entries = 미래 시각이어야 합니다. 그렇지 않으면 아무도 추첨에 응모할 수 없습니다
detail-sold_outside_sales = 이 상품은 판매 밖에서도 팔리고 있습니다. 중단하려면 true, 유지하려면 false를 보내 주세요
detail-other_tax = 결제한 주문과 세금이 다릅니다. 판매자에게 변경을 요청하세요
detail-no_such_transfer = 이 주문의 입금 기록 번호여야 합니다
detail-before_the_order = 주문 접수 이후여야 합니다
detail-never_restored = 복원하거나 복구한 상점에서만 사용할 수 있습니다. 일반 주문이라면 빼고 보내 주세요
detail-not_lost = 상점에 이미 있는 주문의 번호입니다. 유실되지 않았거나 이미 다시 입력한 주문입니다. 잘못 입력했다면 발송되거나 만료되기 전에 입금 기록을 되돌리고 취소한 뒤 다시 입력해 주세요
detail-never_issued = 이 상점이 발급했을 수 없는 번호입니다. 오타가 없는지 확인해 주세요
