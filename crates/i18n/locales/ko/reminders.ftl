reminder-book = 알림 받기
reminder-book-draw = 응모 마감 전에 알림 받기
reminder-log-in = 로그인하고 준비하기
reminder-intent = 로그인하면 아래 상품의 알림을 바로 신청합니다.
reminder-yours = 신청한 알림
reminder-booked = 알림을 신청했습니다
reminder-scheduled = 판매 시작 약 한 시간 전에 메일을 보내 드립니다. 상품이 예약되는 것은 아닙니다.
reminder-scheduled-draw = 그때까지 응모하지 않으셨다면 응모 마감 약 한 시간 전에 메일을 보내 드립니다. 알림 신청은 응모가 아닙니다.
reminder-sent = 메일을 이미 보내 드렸습니다. 시간이 바뀌면 다시 알려 드립니다.
reminder-no-mail = 메일은 발송되지 않습니다
reminder-too-late = 남은 시간이 한 시간 미만이므로 판매가 연기될 때만 메일을 보내 드립니다.
reminder-limit-reached = 이 판매의 알림을 이미 세 번 보내 드렸습니다.
reminder-no-mailbox = 등록된 이메일 주소가 없습니다. 대신 캘린더에 일정을 추가해 주세요.
reminder-entered = 이미 응모하셨으므로 알림이 필요하지 않습니다.
reminder-none = 신청한 알림이 없습니다
reminder-none-hint = 이 판매의 알림은 보내 드리지 않습니다.
reminder-stays-logged-in = 그때까지 이 브라우저의 로그인이 유지됩니다.
reminder-login-ends = 로그인이 그 전인 { $time }에 만료됩니다. 미리 다시 로그인해 주세요.
reminder-to-sale = 판매 페이지로 가기
reminder-cancel = 알림 취소

reminder-mail-subject = { $name } 판매가 곧 시작됩니다
reminder-mail = { $name } 판매가 { $time }에 시작됩니다. 몇 분 전에 페이지를 열고 로그인되어 있는지 확인해 주세요. 예약된 상품은 없습니다.
reminder-mail-draw-subject = { $name } 응모가 곧 마감됩니다
reminder-mail-draw = { $name } 응모가 { $time }에 마감됩니다. 아직 응모하지 않으셨습니다. 응모는 무료이며 당첨되었을 때만 결제합니다.
reminder-mail-open-subject = { $name } 판매가 시작되었습니다
reminder-mail-open = { $name } 판매가 예정보다 일찍 시작되었습니다. 예약된 상품은 없습니다.
reminder-mail-paused = 지금은 판매가 일시 중지되어 있어 늦어질 수 있습니다.
reminder-mail-code = 입장 코드가 필요합니다.
reminder-mail-item = 알림을 신청한 상품:
reminder-mail-why = { $shop }에 알림을 신청하셔서 보내 드리는 메일입니다.

calendar-draw-summary = { $shop } { $title } 응모 마감
calendar-draw-description = 이 시간 전에 응모해 주세요. 일찍 응모하든 늦게 응모하든 확률은 같습니다.

console-reminders-missed = 알림 { $count }건을 제때 보내지 못했습니다. mail.notices_per_day 한도를 모두 썼거나, 메일 서버가 느렸거나, 상점이 멈춰 있었습니다.
word-reminders = 알림 신청
word-reminder = 판매 알림
