mail-order-test-subject = [테스트] { $subject }
mail-order-test = 테스트 주문입니다. 실제로 결제되거나 환불되는 금액은 없습니다.

mail-order-items = 주문 상품:
mail-order-item = { $name } { $quantity }개
mail-order-item-each = 개당 { $amount }
mail-order-item-ships-from = 프리오더 상품: { $date }부터 발송
mail-order-item-not-returnable = 반품 불가
mail-order-subtotal = 상품 금액
mail-order-shipping-fee = 배송비
mail-order-shipping-fee-none = 무료
mail-order-shipping-fee-unknown = 배송지 입력 후 계산
mail-order-total = 합계
mail-order-tax = 부가세({ $rate }) { $amount } 포함
mail-order-phone = 연락처: { $phone }
mail-order-address = 배송지:
mail-order-carrier = 택배사: { $carrier }
mail-order-tracking-number = 운송장 번호: { $number }
mail-order-not-returnable = 반품 불가 상품:
mail-order-no-return = 이 주문의 상품은 반품하실 수 없습니다.
mail-order-reason = 사유: { $reason }
mail-order-link = 주문 내역 보기
mail-order-link-pay = 결제하러 가기

mail-order-promoted-subject = { $shop } 대기하신 상품의 차례가 되었습니다 (주문 { $order })
mail-order-promoted = { $shop }에서 기다리시던 상품의 구매 차례가 되어 아래 상품을 확보해 두었습니다. 주문 번호는 { $order }입니다.
mail-order-won-subject = { $shop } 추첨에 당첨되셨습니다 (주문 { $order })
mail-order-won = 축하합니다! { $shop } 추첨에 당첨되어 아래 상품을 확보해 두었습니다. 주문 번호는 { $order }입니다.
mail-order-promoted-pay-by = { $time }까지 결제해 주세요. 그 후에는 다음 대기 고객에게 넘어갑니다.
mail-order-held = 주문({ $order })이 접수되어 아래 상품을 확보해 두었습니다. 감사합니다!
mail-order-held-pay-by = { $time }까지 결제해 주세요. 그 후에는 주문이 만료됩니다.

mail-order-extended-subject = { $shop } 결제 기한이 연장되었습니다 (주문 { $order })
mail-order-extended = 주문 { $order }의 결제 기한을 연장해 드렸습니다.
mail-order-extended-pay-by = { $time }까지 결제해 주세요.

mail-order-reinstated-subject = { $shop } 주문이 다시 접수되었습니다 (주문 { $order })
mail-order-reinstated = 종료되었던 주문({ $expired })을 같은 가격으로 다시 접수했습니다. 새 주문 번호는 { $order }입니다.
mail-order-reinstated-pay-by = { $time }까지 결제해 주세요. 이미 입금하셨다면 다시 결제하지 마세요. 입금이 확인되면 안내해 드리겠습니다.

mail-order-address-missing = 아직 배송지가 입력되지 않았습니다. 결제 전에 배송지를 입력해 주세요.
mail-order-transfer = 계좌 이체로 결제하시려면 입금 메모에 주문 번호({ $order })를 적어 { $amount } 입금해 주세요.
mail-order-address-by = 아직 배송지가 입력되지 않았습니다. { $time }까지 배송지를 입력하지 않으시면 주문이 만료됩니다.

mail-order-paid-subject = { $shop } 결제가 완료되었습니다 (주문 { $order })
mail-order-paid = 주문 { $order }의 결제가 완료되었습니다. 감사합니다!
mail-order-free-subject = { $shop } 주문이 접수되었습니다 (주문 { $order })
mail-order-free = 주문({ $order })이 접수되었습니다. 결제하실 금액은 없습니다. 감사합니다!
mail-order-won-free = 축하합니다! { $shop } 추첨에 당첨되셨습니다. 주문 번호는 { $order }이며, 결제하실 금액은 없습니다.
mail-order-replaces = 종료되었던 주문({ $expired })을 대신하는 주문입니다.
mail-order-placed = 주문 일시: { $time }
mail-order-until-shipped-binding = 발송되면 다시 알려 드리겠습니다. 포장을 시작하기 전까지는 배송지를 변경할 수 있습니다.
mail-order-until-shipped = 발송되면 다시 알려 드리겠습니다. 포장을 시작하기 전까지는 배송지를 변경하거나 주문을 취소할 수 있습니다.
mail-order-return-window = 배송 완료 후 { $span } 이내에 반품하실 수 있습니다.
mail-order-return-window-except = 반품 불가로 표시된 상품을 제외하고, 배송 완료 후 { $span } 이내에 반품하실 수 있습니다.

mail-order-address-changed-subject = { $shop } 배송지가 변경되었습니다 (주문 { $order })
mail-order-address-changed = 주문 { $order }의 배송지가 변경되었습니다.
mail-order-address-check = 주소가 잘못되었거나 변경을 요청하지 않으셨다면 바로 { $shop } 측에 알려 주세요.

mail-order-shipping-subject = { $shop } 상품이 발송되었습니다 (주문 { $order })
mail-order-shipping = 주문 { $order }의 상품이 발송되었습니다.
mail-order-shipping-assumed-subject = { $shop } 주문 진행 안내 (주문 { $order })
mail-order-shipping-assumed =
    주문 { $order }의 발송 예정일이 되어 이제 주문 취소와 배송지 변경을 하실 수 없습니다.

    운송장 정보는 아직 등록되지 않았습니다.

mail-order-tracking-changed-subject = { $shop } 운송장 정보가 변경되었습니다 (주문 { $order })
mail-order-tracking-changed = 주문 { $order }의 운송장 정보가 변경되었습니다.

mail-order-delivered-subject = { $shop } 배송이 완료되었습니다 (주문 { $order })
mail-order-delivered = 주문 { $order }의 배송이 완료되었습니다.
mail-order-delivered-assumed-subject = { $shop } 상품은 잘 받으셨나요? (주문 { $order })
mail-order-delivered-assumed = 주문 { $order }의 예상 배송 기간이 지났습니다. 아직 상품을 받지 못하셨다면 { $shop } 측에 문의해 주세요.
mail-order-return-by = { $time }까지 반품을 신청하실 수 있습니다.

mail-order-return-requested-subject = { $shop } 반품 신청이 접수되었습니다 (주문 { $order })
mail-order-return-requested = 주문 { $order }의 반품 신청이 { $time }에 접수되었습니다.
mail-order-return-items = 반품 신청 상품:
mail-order-return-send = 반품하실 상품을 주문 번호와 함께 { $shop } 측에 보내 주세요.
mail-order-return-send-to = 반품하실 상품을 주문 번호와 함께 아래 주소로 보내 주세요.
mail-order-return-in-transit = 상품이 이미 발송되어 아직 배송 중일 수 있습니다.
mail-order-return-next = 반품이 처리되면 다시 안내해 드리겠습니다.

mail-order-return-rejected-subject = { $shop } 반품 신청이 반려되었습니다 (주문 { $order })
mail-order-return-rejected = 죄송하지만 주문 { $order }의 반품 신청이 반려되었습니다.
mail-order-questions = 궁금하신 점은 { $shop } 측에 문의해 주세요.

mail-order-returned-subject = { $shop } 반품이 처리되었습니다 (주문 { $order })
mail-order-returned = 주문 { $order }의 반품이 처리되었습니다.
mail-order-returned-in-part = 주문 { $order }의 일부 상품에 대한 반품이 처리되었습니다. 나머지 상품은 그대로 유지됩니다.

mail-order-payment-failed-subject = { $shop } 결제가 완료되지 않았습니다 (주문 { $order })
mail-order-payment-failed = 주문 { $order }의 결제가 완료되지 않아 주문이 취소되었습니다.
mail-order-again = 상품이 남아 있다면 다시 주문하실 수 있습니다.

mail-order-expired-subject = { $shop } 주문이 만료되었습니다 (주문 { $order })
mail-order-expired = 기한 안에 결제되지 않아 주문({ $order })이 만료되었습니다.
mail-order-expired-free = 기한 안에 배송지가 입력되지 않아 주문({ $order })이 만료되었습니다.

mail-order-canceled-subject = { $shop } 주문이 취소되었습니다 (주문 { $order })
mail-order-canceled = 판매자가 주문({ $order })을 취소했습니다.
mail-order-canceled-by-customer = 요청하신 대로 주문({ $order })이 취소되었습니다.
mail-cancellation-requested-subject = { $shop } 주문 { $order } 취소 요청 접수
mail-cancellation-requested = 주문 { $order }의 취소 요청을 { $time }에 접수했습니다. 이미 포장 중이어서 아직 취소되지 않았습니다. 발송을 중지할 수 있는지 확인한 뒤 다시 알려 드리겠습니다.
mail-cancellation-passed-on = 주문 { $order }의 취소 요청을 { $time }에 접수했습니다. 아직 취소되지 않았습니다. 요청을 확인한 뒤 다시 알려 드리겠습니다.
mail-cancellation-rejected-subject = { $shop } 주문 { $order } 취소 불가 안내
mail-cancellation-rejected = 죄송하지만 주문 { $order }은(는) 더 이상 취소할 수 없습니다.
mail-order-return-over = 반품 기간이 종료되었습니다.
mail-order-delayed = 이 메일은 발송이 지연되었습니다. { $time } 기준의 내용이며, 그 뒤 주문이 변경되었습니다.
mail-order-exchanged = 주문 { $order }의 상품을 교환했습니다. 금액은 그대로입니다.
mail-order-exchanged-subject = [{ $shop }] 주문 { $order }의 상품이 교환되었습니다
mail-order-item-cancel-until = { $time }까지 취소 가능
mail-order-item-not-cancelable = 결제 후 취소 불가

mail-order-was-free = 무료 주문이므로 결제된 금액이 없습니다.
mail-order-not-charged = 청구된 금액은 없습니다.
mail-order-not-paid = 이 주문으로 결제된 금액은 없습니다. 이미 입금하셨다면 { $shop } 측에 문의해 주세요.
mail-order-payment-unknown = 결제 결과를 아직 확인하고 있습니다. 결제된 것으로 확인되면 환불해 드립니다.

mail-order-refund-subject = { $shop } 환불 안내 (주문 { $order })
mail-order-refund = 주문 { $order }의 환불 내역을 안내해 드립니다.
mail-order-refund-pending = { $amount } 환불이 진행 중입니다. 환불까지 며칠이 걸릴 수 있습니다.
mail-order-refund-succeeded = { $amount } 환불이 완료되었습니다. 결제 수단에 반영되기까지 며칠이 걸릴 수 있습니다.
mail-order-refund-failed = { $amount } 환불이 처리되지 않았습니다. 이 금액은 다시 환불해 드리겠습니다.
mail-order-refund-none = 추가로 환불해 드릴 금액은 없습니다.
mail-order-refunds-earlier = 이 주문에서 앞서 접수된 환불은 모두 { $amount }입니다.
mail-order-refund-shipping = 환불 금액에는 배송비({ $amount })가 포함되어 있습니다.
mail-order-refunds-shipping = 환불 금액에는 배송비 { $amount }이(가) 포함되어 있습니다.
mail-order-refund-tax = 이번 환불 금액에는 부가세({ $amount })가 포함되어 있습니다.
mail-order-refunded-items = 주문에서 제외된 상품:
mail-order-units-removed = 주문 { $order }에서 일부 상품이 제외되었습니다. 해당 상품에 대한 환불 금액은 없습니다.
mail-order-units-removed-subject = [{ $shop }] 주문 { $order }의 상품이 변경되었습니다
mail-order-nothing-recorded = 이 주문에 대해 확인된 결제가 없습니다.
mail-order-total-changed-subject = { $shop } 결제 금액이 변경되었습니다 (주문 { $order })
mail-order-total-changed = 배송지 변경으로 주문 { $order }의 결제 금액이 바뀌었습니다. 이전 메일 대신 다음 내용을 확인해 주세요.
mail-order-reminder-subject = { $shop } 결제를 기다리고 있습니다 (주문 { $order })
mail-order-reminder = 주문 { $order }의 결제가 아직 확인되지 않았습니다. 다음 상품을 확보해 두고 있습니다.
mail-order-late-transfer = { $amount } 입금이 확인되었으나 주문 { $order }은(는) 더 이상 결제 대기 중이 아니어서 환불해 드립니다.
mail-order-accepted-amount = 입금하신 { $amount }(으)로 결제가 완료되었습니다.
mail-order-refund-failed-subject = { $shop } 환불이 지연되고 있습니다 (주문 { $order })
mail-order-refund-again = 다시 시도하거나 다른 환불 방법을 여쭤보겠습니다.
order-all-waits = 모든 상품이 한 번에 배송되므로 프리오더 상품과 함께 발송됩니다.
mail-order-balance-subject = { $shop } 입금액이 아직 부족합니다 (주문 { $order })
mail-order-address-subject = { $shop } 배송지를 입력해 주세요 (주문 { $order })
mail-order-received-so-far = 주문 { $order }에 대해 지금까지 { $amount } 입금되었습니다.
mail-order-carried-over = 이전 주문에 { $amount } 입금되었습니다. 이 금액은 환불하지 않고 새 주문에 반영합니다.
mail-order-still-missing = { $amount } 더 입금해 주셔야 합니다.
mail-order-set-off = 반품과 환불로 주문 { $order }의 미납 금액이 총 { $amount } 줄었습니다.
mail-order-nothing-missing = 더 결제할 금액은 없습니다.
mail-order-rest-by = { $time }까지 나머지 금액을 입금해 주세요.
mail-order-correction-subject = { $shop } 입금 내역 정정 안내 (주문 { $order })
mail-order-transfer-reversed = 주문 { $order }에 잘못 기록된 입금 내역을 정정했습니다.
mail-order-nothing-owed = 환불해 드릴 남은 금액은 없습니다.
mail-order-still-owed = 환불해 드릴 남은 금액은 { $amount }입니다.
mail-order-surplus = 주문 { $order }의 금액보다 { $amount } 더 입금되어 환불해 드립니다.
