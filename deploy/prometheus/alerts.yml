# What somebody should see to. `severity: page` means now: buyers notice it, or soon will.
# The links lead to the manual on your own nodes: set the external label `shop_url`, as prometheus.yml does.
groups:
  - name: firstcome
    rules:
      - alert: FirstcomeNoLeader
        expr: max(firstcome_raft_has_leader) == 0
        for: 10s
        labels: {severity: page}
        annotations:
          summary: Nobody can buy, because the cluster has no leader.
          description: Start the nodes that are down, and restore the links between them. Orders that were confirmed are safe, and unpaid ones get the lost time back.
          runbook_url: "{{ $externalLabels.shop_url }}/manual/runbook"

      - alert: FirstcomeNodeDown
        expr: up{job="firstcome"} == 0
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} does not answer."
          description: The others go on selling, but of three nodes no other may fail now. Start it again. If it ends at once, its last log line says why.
          runbook_url: "{{ $externalLabels.shop_url }}/manual/reference/cluster-rules#exit-codes"

      - alert: FirstcomePurchasesFail
        expr: |
          sum(rate(firstcome_http_request_duration_seconds_count{route="/v1/orders",method="POST",status_class="5xx"}[1m]))
            / sum(rate(firstcome_http_request_duration_seconds_count{route="/v1/orders",method="POST",status_class=~"2xx|5xx"}[1m])) > 0.01
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the purchases fail."
          description: firstcome_http_problems_total says with which codes, and the manual says what each of them means. A refusal, such as sold_out, is no failure and not counted here.
          runbook_url: "{{ $externalLabels.shop_url }}/manual/reference/errors"

      - alert: FirstcomePurchasesSlow
        expr: histogram_quantile(0.99, sum by (le) (rate(firstcome_http_request_duration_seconds_bucket{route="/v1/orders",method="POST"}[1m]))) > 1
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "One purchase in a hundred takes longer than {{ $value | humanizeDuration }}."
          description: firstcome_command_stage_duration_seconds says where the time goes. If it is the disk or a member that lags, give leadership to another node (firstcome cluster transfer-leader).
          runbook_url: "{{ $externalLabels.shop_url }}/manual/operate/monitoring#metrics"

      - alert: FirstcomeDeadlinesLate
        expr: min(firstcome_deadline_lateness_seconds) > 10
        for: 30s
        labels: {severity: page}
        annotations:
          summary: "Orders expire and sales open {{ $value | humanizeDuration }} late."
          description: Units of orders that nobody paid are not sold again meanwhile. The leader does this beside its other work; see whether it is overloaded.
          runbook_url: "{{ $externalLabels.shop_url }}/manual/operate/monitoring#metrics"

      - alert: FirstcomeDiskFull
        expr: firstcome_disk_low == 1 or predict_linear(firstcome_disk_free_bytes[15m], 3600) < 0
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "The disk of {{ $labels.instance }} is almost full, or will be within an hour."
          description: Make room, or use a larger disk. Once a majority of the nodes is low on space, new orders get 503.
          runbook_url: "{{ $externalLabels.shop_url }}/manual/operate/failures#full-disks"

      - alert: FirstcomeClockWrong
        expr: firstcome_clock_fit == 0 or firstcome_log_time_ahead_seconds > 1
        for: 30s
        labels: {severity: page}
        annotations:
          summary: "The clock of {{ $labels.instance }} is wrong, or was when it led."
          description: Repair its time synchronisation. While log time is ahead, sales open and orders expire too early. Pause the sales that must not open yet.
          runbook_url: "{{ $externalLabels.shop_url }}/manual/operate/failures#wrong-clocks"

      - alert: FirstcomeTestClock
        expr: max(firstcome_alarm{name="test_clock"}) == 1
        labels: {severity: ticket}
        annotations:
          summary: Production runs on data whose test clock was advanced.
          description: While log time is ahead it stands still, so no sale opens and no order expires. Start over with empty directories, or run firstcome alarm clear test_clock.
          runbook_url: "{{ $externalLabels.shop_url }}/manual/runbook/clock-skew#data-from-a-test-clock"

      - alert: FirstcomeLeaderChanges
        expr: max(increase(firstcome_raft_leader_changes_total[10m])) > 3
        labels: {severity: ticket}
        annotations:
          summary: The leader changes often, and purchases wait a second or two each time.
          description: Look for a slow disk, a lossy link, or a machine that has other work to do.
          runbook_url: "{{ $externalLabels.shop_url }}/manual/operate/monitoring#metrics"

      - alert: FirstcomeMemberBehind
        expr: firstcome_raft_peer_lag_entries > 10000
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.peer }} is {{ $value }} log entries behind."
          description: It catches up by itself if its disk and its link are fast enough. Until then, do not stop another node.
          runbook_url: "{{ $externalLabels.shop_url }}/manual/operate/setup#members"

      - alert: FirstcomeDiskSlow
        expr: histogram_quantile(0.99, sum by (instance, le) (rate(firstcome_log_sync_duration_seconds_bucket[5m]))) > 0.1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "The disk of {{ $labels.instance }} takes {{ $value | humanizeDuration }} to write to the log."
          description: Every purchase waits for the disks of a majority. Use a local SSD that nothing else is busy with.
          runbook_url: "{{ $externalLabels.shop_url }}/manual/operate/monitoring#metrics"

      - alert: FirstcomeMailFails
        expr: firstcome_mail_held_back == 1
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} cannot send mail, so nobody can sign up."
          description: The node's log has the code of each attempt, and the table of codes says what to do.
          runbook_url: "{{ $externalLabels.shop_url }}/manual/runbook/mail-held"

      - alert: FirstcomeMailWaits
        expr: max by (name) (firstcome_alarm{name=~"mail_held|mail_delayed"}) == 1
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "Sign-up codes do not arrive in time: {{ $labels.name }}."
          description: firstcome doctor names the cause. Codes expire after 10 minutes; notices wait.
          runbook_url: "{{ $externalLabels.shop_url }}/manual/runbook/mail-held"

      - alert: FirstcomeDrawLate
        expr: max(firstcome_alarm{name="draw_late"}) == 1
        labels: {severity: page}
        annotations:
          summary: A sale has opened, but its draw waits for the beacon, so nobody can buy from it.
          description: The leader's log says why each relay fails. Let it reach one of beacon.relays, and the sale is drawn by itself.
          runbook_url: "{{ $externalLabels.shop_url }}/manual/runbook/draw-late"

      - alert: FirstcomePaymentProvider
        expr: max(firstcome_alarm{name="payment_provider"}) == 1
        labels: {severity: page}
        annotations:
          summary: A payment provider refuses the account, or sends what cannot be verified or read.
          description: Buyers may be unable to pay, and disputes may go unnoticed. firstcome doctor names the cause.
          runbook_url: "{{ $externalLabels.shop_url }}/manual/sell/payments#when-a-provider-fails"

      - alert: FirstcomePaymentReview
        expr: max(firstcome_alarm{name="payment_review"}) == 1
        labels: {severity: ticket}
        annotations:
          summary: A refund failed, a payment is disputed, or money was refunded at the provider.
          description: Its order is not shipped until staff decide. firstcome payment list --attention review has all of them.
          runbook_url: "{{ $externalLabels.shop_url }}/manual/sell/payments#reviews"

      - alert: FirstcomeRefundHeld
        expr: max(firstcome_alarm{name="refund_held"}) == 1
        labels: {severity: ticket}
        annotations:
          summary: The payment provider holds refunds for lack of balance.
          description: Buyers wait for their money until the balance is topped up.
          runbook_url: "{{ $externalLabels.shop_url }}/manual/reference/payment-rules#refunds"

      - alert: FirstcomeAlarm
        expr: firstcome_alarm{name=~"cloned|stale_data|data_damaged|command_skipped|backup_damaged|bucket_failing|links_backlog|orders_lost|refunds_waiting|https_closed|name_unreachable|hash_mismatch|link_blocked|link_mtu|restart_loop|snapshot_stuck|cert_renewal|cert_expiring|cert_unusable|cert_untrusted"} == 1
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} has the alarm {{ $labels.name }}."
          description: firstcome doctor says what to do.
          runbook_url: "{{ $externalLabels.shop_url }}/manual/operate/monitoring#alarms"

      - alert: FirstcomeBackupOld
        expr: min(firstcome_backup_overdue_seconds) > 3600
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: No node has made a backup lately.
          description: The logs of the nodes say why, most likely that backup.dir is full or gone.
          runbook_url: "{{ $externalLabels.shop_url }}/manual/operate/backup"

      - alert: FirstcomeRemindersLate
        expr: max(firstcome_alarm{name="reminders_late"}) == 1
        labels: {severity: ticket}
        annotations:
          summary: Not all reminders of a sale can be mailed before it opens.
          description: firstcome alarm list names the sale. Raise mail.notices_per_day, or connect a faster relay.
          runbook_url: "{{ $externalLabels.shop_url }}/manual/sell/waitlists#when-they-do-not-fit"

      - alert: FirstcomeWebhookFailing
        expr: max(firstcome_alarm{name="webhook_failing"}) == 1
        labels: {severity: ticket}
        annotations:
          summary: A webhook has failed for an hour, or was disabled for its failures.
          description: firstcome alarm list names it. Repair its server and enable it, or disable or remove it.
          runbook_url: "{{ $externalLabels.shop_url }}/manual/integrate/events#when-your-server-fails"

      - alert: FirstcomeWebhookBehind
        expr: min by (webhook) (firstcome_webhook_lag_seconds and firstcome_webhook_enabled == 1) > 600
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.webhook }} has not received events for {{ $value | humanizeDuration }}."
          description: firstcome webhook deliveries says why the last attempts failed. Nothing is lost while events are kept (event_retention_seconds).
          runbook_url: "{{ $externalLabels.shop_url }}/manual/integrate/events#webhooks"
