# Buyers who leave the straight path, and links that are followed late.

card-see-product = 상품 보기


console-sale-more = 더 보기

cookies-blocked = 브라우저에서 쿠키가 차단되어 있습니다
cookies-blocked-hint = 로그인 상태는 쿠키로 유지되므로, 쿠키 없이는 로그인하거나 구매할 수 없습니다. 이 사이트의 쿠키를 허용하거나 다른 브라우저에서 링크를 열어 주세요.

login-for-order = 주문을 계속하려면 로그인하세요.
login-for-payment = 결제가 아직 끝나지 않았습니다. 주문한 계정으로 지금 로그인해 결제를 마쳐 주세요.

returned-checking = 결제를 확인하고 있습니다
returned-checking-hint = 다시 결제하지 마세요. 결제가 확인되면 이메일로 알려 드립니다.
returned-elsewhere = 주문 내역은 주문한 브라우저로 돌아가거나 여기에서 로그인하면 볼 수 있습니다.
returned-paid = 결제가 완료되었습니다. 감사합니다
returned-unpaid = 결제되지 않았습니다

successor-link = 다음 판매 보기
successor-shown = 링크의 판매는 끝났습니다. 다음 판매를 보여 드립니다.

unfinished-another = 하나 더 주문하기
unfinished-banner = 진행 중인 주문이 있습니다.
unfinished-go-on = 주문 이어서 하기
unfinished-repeated = 이 상품은 이미 주문 중입니다
unfinished-repeated-hint = 아직 결제하지 않은 주문이 있습니다. 추가로 주문되지 않았습니다.
unfinished-without-script = 이미 주문하셨나요? 내 주문을 확인하세요.
successor-also = 다른 드롭
