### The console: how a sale admits buyers, its line, and its access codes.

console-admission-title = 구매 순서와 자격
console-admission-draw-needs-time = 추첨을 하려면 구매자가 미리 응모할 수 있도록 시작 시각을 미래로 정해야 합니다.
console-admission-entries-late = 판매 시작보다 이른 시각을 선택하세요.
console-admission-entries-need-draw = 응모는 추첨에서만 받습니다. 추첨을 선택하거나 이 칸을 비워 두세요.
console-admission-waitlist-needed = 추첨 판매에서는 대기 신청을 끌 수 없습니다.

console-pace-proposal = 권장값은 { $pace }입니다. { $provider }의 한도는 초당 요청 { $rate }건({ $setting })이고, 결제 한 번에 그중 { $calls }건을 씁니다. 한도보다 3% 낮게 잡은 값입니다.
console-pace-no-limit = 요청 한도(payments.*.rate)가 설정된 결제 대행사가 없어 권장값이 없습니다.

console-edit-access-note = 이제부터 주문과 응모에 입장 코드가 필요합니다. 코드는 판매 페이지에서 만드세요.
console-edit-limit-by-note = 이후의 주문과 응모부터 적용됩니다. 기존 주문과 응모는 유지됩니다.

console-line-draw-title = 추첨과 대기열
console-line-check = 공개 검증 페이지
console-line-of-variant = { $variant } 추첨
console-line-show-draw = 추첨 보기
console-line-unavailable = 지금은 대기열을 불러올 수 없습니다.
console-line-awaits-beacon = 명단이 확정되었습니다. drand의 { $round } 라운드가 발표되어 릴레이로 도착할 때까지 판매하지 않습니다.

console-codes-create = 입장 코드 만들기
console-codes-note = 한 번에 10,000개까지 만들 수 있습니다. 코드는 한 번만 표시되며, 그때 CSV 파일로 내려받을 수 있습니다.
console-codes-title = 새 입장 코드
console-codes-summary = 코드 { $count }개, 코드마다 { $uses }회 사용할 수 있습니다.
console-codes-once = 지금 내려받거나 복사하세요. 다시 표시되지 않습니다.
console-codes-download = CSV로 내려받기

## Labels of fields, their values and their hints

word-opening-mode = 판매 방식
word-opening-mode-first_come = 선착순
word-opening-mode-beacon = 추첨
word-opening-mode-local = 인터넷 없이 추첨
word-hint-opening-mode = 추첨은 오픈 전에 응모한 모든 사람의 순서를 섞으며, 구매자가 공정성을 검증할 수 있습니다. 인터넷 없이 추첨하면 검증할 수 없고, 구매자에게 그 사실이 안내됩니다.
word-opening-entries_open_at = 응모 시작 시각
word-hint-opening-entries_open_at = 추첨에만 적용됩니다. 비워 두면 바로 응모를 받습니다.
word-admit_per_second = 초당 입장 인원
word-hint-admit_per_second = 대기열을 처리하는 최대 속도입니다.
word-limit_by = 동일인 판단 기준
word-limit_by-default = 설정에 따름
word-limit_by-account = 계정
word-limit_by-mailbox = 계정, 메일함
word-limit_by-claim = 계정, 토큰 클레임
word-limit_by-mailbox-claim = 계정, 메일함, 토큰 클레임
word-hint-limit_by = 1인당 구매 한도와 1인 1회 응모에 적용됩니다. ann@gmail.com과 a.nn+2@gmail.com은 같은 메일함입니다. 클레임은 쇼핑몰 자체 로그인 토큰에서 가져옵니다.
word-access = 구매 자격
word-access-open = 누구나
word-access-code = 입장 코드가 있는 구매자
word-hint-access = 코드는 판매 페이지에서 만듭니다.
word-count = 코드 개수
word-uses = 코드당 사용 횟수

## The line

word-line-draw = 추첨
word-line-entries = 응모 수
word-line-cursor = 진행된 순번
word-line-collecting = 응모 접수 중
word-line-frozen = 명단 확정
word-line-drawn = 추첨 완료
word-line-beacon = 추첨 (drand 난수)
word-line-local = 추첨 (자체 난수)

console-line-outcome = 구매자에게 보이는 판매 결과:
console-line-local = 이 추첨은 자체 난수를 씁니다. 쇼핑몰이 응모를 추가해 당첨자를 고를 수 있다고 구매자에게 안내됩니다. drand 추첨에는 이런 문제가 없습니다.

console-entries-title = 대기 명단
console-entries-search = 고객 ID 또는 이메일 주소
console-entries-export = CSV로 내려받기
console-entries-remove = 제외
console-entries-remove-note = 되돌릴 수 없으며, 신청자에게 사유(200자 이내)가 메일로 전달됩니다.

word-entry-place = 추첨 순번
word-entry-by_customer = 포기
word-entry-bought = 직접 구매
word-entry-sale_closed = 판매 종료
word-entry-user_blocked = 차례 때 차단 상태
word-entry-already_holding = 다른 미결제 주문 있음
word-entry-too_many_pending_orders = 미결제 주문 과다
word-entry-limit_reached = 구매 한도 초과
word-entry-not_orderable = 주문 불가
word-entry-removed_by_shop = 판매자가 제외

## The warning before an intervention

console-intervention-title = 구매자에게 공개됩니다
console-intervention-intro = 아직 아무것도 바뀌지 않았습니다. 계속하면 지금 또는 해당 응모자의 차례가 되었을 때 추첨의 공개 페이지에 다음과 같이 표시됩니다.
console-intervention-hint = 봇 제외처럼 정당한 이유가 있을 수 있습니다. 개인은 드러나지 않지만 표시된 내용은 되돌릴 수 없습니다.
console-intervention-go-ahead = 계속 진행
console-intervention-back = 그대로 두기
word-intervention-removed_by_shop = 응모자를 제외하거나 배정을 취소했습니다.
word-intervention-past_entrants = 기다리는 응모자가 있는데도 재고를 배정하지 않았습니다.
word-intervention-changes = 가격, 구매 한도, 결제 기한 또는 배송 조건을 바꿨습니다.
word-intervention-earlier_draws = 이 상품의 이전 추첨에서 재고를 배정하지 않았습니다.
word-intervention-acts = 응모자가 구매 기회를 잃을 수 있는 조치를 했습니다.
