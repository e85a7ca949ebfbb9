# The console's imports.

console-import-check = 파일 검사
console-import-checked = 파일에 오류가 없습니다. 아직 가져오지는 않았습니다.
console-import-corrected = 기존 운송장 번호나 택배사를 바꾸는 행: { $count }개
console-import-file = CSV 파일 또는 엑셀 파일 (.xlsx)
console-import-fix = 아래 행을 고친 뒤 파일을 다시 선택하세요. 인식되지 않은 열은 아래에서 직접 지정할 수 있습니다.
console-import-ignored = 읽지 않는 열:
console-import-more = 표시하지 않은 행: { $count }개
console-import-nothing = 아무것도 가져오지 않았습니다
console-import-products-note = 필수 열: 상품명, 가격 (예: 15,000원), 재고. 선택 열: SKU, 설명, 이미지, 옵션 등. 이 상점, Shopify, WooCommerce에서 내보낸 상품 파일은 그대로 가져올 수 있습니다. ID나 SKU가 같은 상품은 수정되며, 재고는 바뀌지 않습니다.
console-import-refused = 다음 행은 처리하는 중에 거절되었습니다.
console-import-same-name = 내용이 바뀐 행의 이름이 기존 상품과 같을 때
console-import-same-name-create = 새 상품으로 추가
console-import-same-name-refuse = 중단하고 알리기
console-import-same-name-update = 기존 상품 수정
console-import-shipments-note = 필수 열: 주문번호 (또는 주문 ID), 운송장번호. 선택 열: 택배사. 그 밖의 열은 무시하고, 운송장 번호가 없는 행은 건너뜁니다.
console-import-title = 가져오기
console-import-unreadable = 파일이 10 MiB보다 크거나 온전히 전송되지 않았습니다.
console-import-check-again = 다시 검사
console-import-columns = 열
console-import-columns-hint = 파일의 각 열이 어떤 항목인지 선택하세요. 줄표(–)로 표시된 열은 읽지 않습니다.
console-import-detected = { $field } (자동 인식)
console-import-unread = 읽지 않음
console-import-sheet = 시트
console-import-other-sheets = 읽지 않는 시트:
console-import-other-file = 다른 파일

word-import_create = 추가
word-import_update = 수정
word-import_ship = 발송
word-import_correct = 정정
word-skipped = 건너뛴 행
word-import_lines = 행
word-import_note = 참고
word-import_changed = 바뀌는 항목
word-import_visibility = 구매자에게 공개
word-import_listed = 공개
word-import_sale_only = 공개 (판매에서만 구매)
word-import_draft = 비공개 (초안)
word-import_discontinued = 비공개 (판매 중지)

# By the code of a note. The API sends the English text.

word-import-note-stock_ignored = 재고는 무시했습니다. 가져오기는 기존 상품의 재고를 바꾸지 않습니다. 상품에서 재고를 추가하세요.
word-import-note-stock_unknown = 재고가 없거나 음수이거나 관리되지 않아 새 상품의 재고는 0개로 시작합니다.
word-import-note-stock_of_parent = 재고는 무시했습니다. 이 상품은 옵션 상품에만 재고가 있습니다.
word-import-note-empty_cell = 빈 칸은 기존 값을 지우지 않습니다. 상품의 값은 그대로 유지됩니다.
word-import-note-edited_since = 이미 가져온 행이며, 그 뒤에 상품이 수정되었습니다. 수정된 내용은 그대로 유지됩니다.
word-import-note-same_name = 이름이 같은 다른 상품이 있습니다.
word-import-note-inherited = 옵션 상품은 상위 상품의 이름, 설명, 사진, 설정을 따릅니다. 따로 적은 값은 무시했습니다.
word-import-note-more_pictures = 사진 주소는 상품마다 하나입니다. 나머지는 무시했습니다.
word-import-note-bad_picture = 사용할 수 없는 사진 주소여서 무시했습니다.
word-import-note-shortened = 이름, 설명 또는 옵션이 너무 길어서 줄였습니다.
word-import-note-shared_sku = 여러 행의 SKU가 같아서 SKU를 무시했습니다.
word-import-note-sale_price = 정상 가격 대신 할인 가격을 가져왔습니다. 직접 바꿀 때까지 이 가격이 유지됩니다.
word-import-note-any_option = 값이 정해지지 않은 속성은 제외했습니다.
word-import-note-mixed_shipping = 일부 옵션 상품만 배송이 필요하지만, 모두 배송 상품으로 가져옵니다.
word-import-note-not_for_sale = 건너뜀: 가격이나 옵션이 없거나, 그룹 상품 또는 외부 상품입니다.
word-import-note-picture_only = 건너뜀: 추가 사진만 있는 행입니다.
word-import-note-no_tracking_no = 건너뜀: 운송장 번호가 없는 행입니다.
word-import-note-carrier_ignored = 택배사는 무시했습니다. 업그레이드를 완료한 뒤에 저장할 수 있습니다.
word-import-note-row_of_sums = 건너뜀: 합계 행입니다.
word-import-note-option_list = 옵션이 목록처럼 보이지만 하나의 값으로 가져옵니다. 여러 옵션은 행을 나누어 적으세요.
word-import-note-cleaned = 텍스트에서 제어 문자를 제거했습니다.
word-import-note-left_out = 읽을 수 없는 SKU, 설명, 사진, 재고 또는 배송 여부를 제외했습니다.
word-import-note-unclear_status = 공개 여부를 알 수 없어 초안으로 가져옵니다.
