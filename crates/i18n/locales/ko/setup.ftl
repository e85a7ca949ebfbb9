# The page for the first admin, and the checklist for going live.

word-checklist = 점검 목록

setup-title = 쇼핑몰에 오신 것을 환영합니다
setup-intro = 첫 관리자 계정을 만드세요. 여기에 입력한 이메일 주소와 비밀번호로 로그인합니다.
setup-name = 이름
setup-email = 이메일
setup-phone = 전화번호
setup-password = 비밀번호 (8자 이상)
setup-create = 관리자 만들기
setup-used-title = 이미 관리자가 있습니다
setup-used = 이 링크는 한 번만 쓸 수 있습니다. 만들어 둔 계정으로 로그인하세요.
setup-invalid-title = 사용할 수 없는 링크입니다
setup-invalid = 링크가 잘렸거나 발급된 지 한 시간이 지났습니다. 노드를 다시 시작하세요. 관리자가 없는 동안에는 시작할 때마다 새 링크가 출력됩니다.
setup-open-console = 콘솔 열기

checklist-title = 판매 전 점검
checklist-progress = { $all }개 중 { $done }개를 마쳤습니다.
checklist-complete = 모든 항목을 마쳤습니다. 첫 판매 전에 직접 한 번 구매해 보세요.
checklist-done = 완료
checklist-to-do = 필요
checklist-payments = 결제
checklist-mail = 메일
checklist-backups = 백업
checklist-shop = 웹 주소와 시간대
checklist-seller = 판매자 정보
checklist-legal-pages = 약관과 정책
checklist-timers = 자동 처리
checklist-second-factor = 관리자 2단계 인증

checklist-no-provider = 구매자가 실제 결제를 할 수 없습니다. Stripe나 토스페이먼츠를 설정하거나, 쇼핑몰 정보에 계좌 이체 안내를 적어 주세요.
checklist-no-client-key = 결제 대행사의 클라이언트 키가 없어 결제창을 열 수 없습니다.
checklist-no-relay = 메일이 서버 밖으로 발송되지 않아 실제 구매자가 회원 가입을 할 수 없습니다.
checklist-no-sender = 보내는 사람 주소가 설정되지 않았습니다.
checklist-no-mail-cap = 구매자에게 보내는 메시지 한 번으로 메일 서버의 발송 한도를 모두 써서 로그인 코드가 나가지 못할 수 있습니다. “firstcome connection set smtp --notices-per-day COUNT” 또는 mail.notices_per_day로 한도보다 낮은 상한을 정하세요.
checklist-mail-held = 메일 서버가 쇼핑몰의 메일을 받지 않습니다. 테스트 메일을 보내 원인을 확인하세요.
checklist-no-backups = 정기 백업이 설정되지 않았습니다.
checklist-no-bucket = 백업이 상점의 호스트에만 있어 호스트와 함께 사라질 수 있습니다. 버킷을 연결하세요.
checklist-master-key = 마스터 키
checklist-no-key-copy = 마스터 키가 없으면 백업을 복원할 수 없습니다. 호스트가 아닌 곳에 사본을 보관하고 “firstcome keys check”로 확인하세요.
checklist-no-url = 웹 주소가 없어 메일에 주문 링크를 넣을 수 없습니다.
checklist-no-time-zone = 시간대가 없어 시각을 UTC로 입력하고 표시합니다.
checklist-no-legal-name = 상호가 없습니다.
checklist-no-address = 사업장 주소가 없습니다.
checklist-no-email = 이메일 주소가 없습니다.
checklist-no-phone = 전화번호가 없습니다.
checklist-no-registration = 사업자등록번호가 없습니다.
checklist-no-terms = 이용약관이 없습니다.
checklist-no-privacy = 개인정보 처리방침이 없습니다.
checklist-no-returns = 반품 정책이 없습니다.
checklist-no-dns = 발신 도메인에 SPF, DKIM, DMARC를 설정하고 테스트 메일이 모두 통과하는지 확인하세요. 설정하지 않으면 Gmail과 Outlook이 메일을 거부합니다. 그런 다음 “firstcome connection set smtp --dns-checked”를 실행하거나 mail.dns_checked를 설정하세요.
checklist-delivers-early = 7일이 지나기 전에 배송 완료로 처리되어, 배송 중에 반품 기간이 시작될 수 있습니다.
checklist-short-returns = 반품 가능 기간이 14일보다 짧습니다.
checklist-password-only = 비밀번호만으로 로그인할 수 있는 관리자가 있습니다.

checklist-see-connections = 연결 보기
checklist-edit-shop = 쇼핑몰 정보 수정
checklist-edit-settings = 설정 수정
checklist-add-second-factor = 2단계 인증 설정
checklist-test-to = 테스트 메일 받을 주소
checklist-test-send = 테스트 메일 보내기
checklist-test-accepted = 메일 서버가 메일을 접수했습니다. 스팸함이 아닌 받은편지함에 도착하는지 확인하세요.
checklist-test-file = 메일을 발송하지 않고 { $node } 노드에 파일로만 저장했습니다.
checklist-test-no-relay = 메일 서버가 설정되지 않아 메일을 보내지 못했습니다.
checklist-test-failed = 메일이 접수되지 않았습니다.
