mail-greeting = 안녕하세요.

mail-link-home = { $shop } 바로 가기
mail-link-login = 로그인하기
mail-link-forgot-password = 비밀번호 재설정하기

mail-contact = 문의: { $contact }
mail-legal-terms = 이용약관
mail-legal-privacy = 개인정보 처리방침
mail-legal-returns = 반품 정책

mail-test-subject = { $shop } 테스트 메일
mail-test-body =
    { $shop }에서 보낸 테스트 메일입니다. 이 메일을 받으셨다면 메일 발송 설정이 정상입니다.

    스팸함에서 발견하셨다면 발신 도메인의 SPF와 DKIM 레코드를 확인하세요.

mail-sign-up-code-subject = { $shop } 인증 코드: { $code }
mail-sign-up-code-intro = { $shop }에 가입하려면 아래 코드를 입력하세요.
mail-sign-up-code-outro =
    코드는 10분 동안 쓸 수 있습니다. 다른 사람에게 알려 주지 마세요. { $shop }에서는 이 코드를 절대 묻지 않습니다.

    가입을 요청하지 않으셨다면 이 메일을 무시하셔도 됩니다. 코드가 없으면 아무 일도 일어나지 않습니다.

mail-sign-in-code-subject = { $shop } 로그인 코드: { $code }
mail-sign-in-code-intro = 아래 코드로 { $shop }에 로그인하세요.
mail-sign-in-code-outro =
    코드는 10분 동안 유효합니다. 다른 사람에게 알려 주지 마세요. { $shop }에서는 코드를 묻지 않습니다.

    직접 요청하지 않으셨다면 이 메일은 무시하셔도 됩니다. 코드 없이는 아무 일도 일어나지 않습니다.

mail-connection-subject = { $shop }의 { $name } 연결이 변경되었습니다
mail-connection-body = { $shop }의 마스터 키를 가진 사람이 { $name } 연결을 변경하거나 삭제했습니다. 연결은 결제와 메일이 어디로 갈지 정합니다.
mail-joined-subject = { $shop }에 호스트가 추가되었습니다
mail-joined-body = 새 호스트가 초대를 사용해 { $shop }의 마스터 키를 받았습니다. 노드 이름은 { $name }입니다.
mail-names-subject = { $shop }의 도메인이 변경되었습니다
mail-names-added = { $shop }에 { $name } 도메인이 추가되었습니다. 이 도메인의 페이지는 상점 주소로 연결됩니다.
mail-names-used = { $shop }의 주소가 { $name }(으)로 바뀌었습니다. 메일의 링크는 새 주소로 연결되며, 모두 다시 로그인해야 합니다.
mail-names-removed = { $shop }에서 { $name } 도메인이 삭제되었습니다. 이 도메인을 쓰는 링크는 더 이상 작동하지 않습니다.
mail-key-outro = 팀에서 한 일이 아니라면 지금 감사 로그를 확인하고 마스터 키를 교체하세요.
mail-instructions-subject = { $shop }의 입금 안내가 변경되었습니다
mail-instructions-body = { $shop }의 계좌 이체 안내가 변경되었습니다. 팀에서 한 일이 아니라면 지금 안내 내용과 감사 로그를 확인하세요.

mail-use-password-subject = { $shop }에는 비밀번호로 로그인해 주세요
mail-use-password-body = { $shop } 로그인 코드가 요청되었습니다. 이 계정은 보안을 위해 코드로 로그인할 수 없으니 비밀번호로 로그인해 주세요.
mail-authorization-lost-subject = { $shop }에서 결제 승인을 취소했습니다
mail-authorization-lost-body = 기술적인 장애로 { $shop }에서 고객님의 최근 주문이 유실되어 처리할 수 없게 되었습니다. 죄송합니다. 금액은 청구되지 않았습니다. 카드에 승인된 금액({ $amount })은 취소되었으며, 반영되기까지 며칠이 걸릴 수 있습니다.
mail-order-lost-time = 해당 주문의 주문 일시는 { $time }입니다. 이 안내는 다른 주문에는 해당하지 않습니다.
mail-order-lost-subject = { $shop }에서 결제 금액을 환불했습니다
mail-order-lost-body = 기술적인 장애로 { $shop }에서 고객님의 최근 주문이 유실되어 처리할 수 없게 되었습니다. 죄송합니다. 결제하신 금액({ $amount })은 결제 수단으로 환불되었으며, 반영되기까지 며칠이 걸릴 수 있습니다.

mail-already-registered-subject = { $shop } 계정이 이미 있습니다
mail-already-registered-body =
    { $shop }에서 이 이메일 주소로 가입하거나 다른 계정의 주소를 이 주소로 바꾸려는 요청이 있었습니다. 이미 계정이 있는 주소이므로 아무것도 변경하지 않았습니다.

    직접 요청하셨다면 그대로 로그인하세요. 비밀번호를 잊으셨다면 로그인 화면에서 재설정할 수 있습니다.

    직접 요청하지 않으셨더라도 하실 일은 없습니다. 아무도 회원님의 계정에 들어가지 못했습니다.

mail-password-reset-subject = { $shop } 비밀번호 재설정
mail-password-reset-intro = 회원님의 { $shop } 계정 비밀번호를 재설정해 달라는 요청이 있었습니다. 아래를 이용해 새 비밀번호를 정하세요.
mail-password-reset-outro =
    10분 안에 한 번만 쓸 수 있습니다. 다른 사람에게 알려 주지 마세요.

    요청하지 않으셨다면 이 메일을 무시하셔도 됩니다. 비밀번호는 바뀌지 않습니다.

mail-password-changed-subject = { $shop } 비밀번호가 변경되었습니다
mail-password-changed-body =
    회원님의 { $shop } 계정 비밀번호가 방금 변경되었고, 다른 기기는 로그아웃되었습니다.

    직접 변경하셨다면 하실 일은 없습니다.

    직접 변경하지 않으셨다면 바로 비밀번호를 재설정하고 { $shop } 측에 알려 주세요.
mail-password-changed-keys = 다음 API 키는 회원님의 권한으로 계속 작동합니다. 모르는 키가 있으면 폐기를 요청해 주세요.

mail-api-key-subject = [{ $shop }] 계정에 API 키가 발급되었습니다
mail-api-key-intro = 방금 { $shop } 계정에 다음 API 키가 발급되었습니다. 이 키는 회원님의 권한으로 작동합니다.
mail-api-key-outro = 예상하지 못한 일이라면 로그인 페이지의 링크로 비밀번호를 재설정하고, 이 키는 유지하지 마세요.

mail-email-change-code-subject = { $shop } 새 이메일 주소 인증 코드: { $code }
mail-email-change-code-intro = { $shop } 계정의 이메일 주소를 이 주소로 변경하려면 아래 코드를 입력하세요.
mail-email-change-code-outro =
    코드는 10분 동안 쓸 수 있습니다. 다른 사람에게 알려 주지 마세요. { $shop }에서는 이 코드를 절대 묻지 않습니다.

    변경을 요청하지 않으셨다면 이 메일을 무시하셔도 됩니다. 코드가 없으면 아무 일도 일어나지 않습니다.

mail-email-changed-subject = { $shop } 이메일 주소가 변경되었습니다
mail-email-changed-body =
    회원님의 { $shop } 계정 이메일 주소가 변경되었습니다. 앞으로 주문 안내는 새 주소로 보내 드리며, 이 주소로는 로그인하실 수 없습니다.

    직접 변경하셨다면 하실 일은 없습니다.

    직접 변경하지 않으셨다면 다른 사람이 비밀번호를 알고 있는 것입니다. 바로 { $shop } 측에 알려 주세요.

mail-session-reuse-subject = { $shop } 기기 한 대가 로그아웃되었습니다
mail-session-reuse-body =
    { $shop }에서 회원님 기기의 지난 로그인 토큰이 다시 사용되었습니다. 누군가 토큰을 복사했을 수 있어 해당 기기를 로그아웃했습니다.

    다른 이상한 점이 없다면 다시 로그인하시면 됩니다.

    확실하지 않다면 비밀번호를 변경하세요. 그러면 다른 모든 기기도 로그아웃됩니다.
mail-withdrawal-code-subject = { $shop } 청약 철회 코드: { $code }
mail-withdrawal-code-intro = 아래 코드로 { $shop }의 주문을 철회할 수 있습니다.
mail-withdrawal-code-outro = 이 코드는 10분 동안 한 번만, 청약 철회에만 사용할 수 있습니다. 요청하지 않으셨다면 이 메일을 무시하세요.
mail-digest-subject = { $shop } 오늘 할 일
mail-digest-heading = 처리할 일
mail-digest-withdrawals = 결정할 청약 철회
mail-digest-to-ship = 발송할 주문
mail-digest-returns = 반품 요청
mail-digest-reviews = 검토할 결제
mail-digest-owed = 환불할 주문
mail-digest-listed = 그 밖에 확인할 주문
mail-digest-transfers = 입금 대기 주문(기한이 가까운 순):
mail-digest-transfer = { $order }: { $amount }, { $time }까지
mail-digest-link = 콘솔 열기
mail-digest-outro = 이 메일은 처리할 일이 있는 날에만 발송됩니다. 받지 않으려면 콘솔 설정에서 일일 메일을 끄세요.
