# promtool test rules deploy/prometheus/alerts_test.yml
rule_files: [alerts.yml]
evaluation_interval: 5s

tests:
  - name: a cluster without a leader pages within seconds, one node without a leader does not
    interval: 5s
    external_labels: {shop_url: "https://shop.example"}
    input_series:
      - {series: 'firstcome_raft_has_leader{instance="n1"}', values: "1x11 0x12"}
      - {series: 'firstcome_raft_has_leader{instance="n2"}', values: "0x23"}
    alert_rule_test:
      - {eval_time: 55s, alertname: FirstcomeNoLeader}
      - eval_time: 75s
        alertname: FirstcomeNoLeader
        exp_alerts:
          - exp_labels: {severity: page}
            exp_annotations:
              summary: Nobody can buy, because the cluster has no leader.
              description: Start the nodes that are down, and restore the links between them. Orders that were confirmed are safe, and unpaid ones get the lost time back.
              runbook_url: https://shop.example/manual/runbook

  - name: held mail pages once, however many nodes see it
    interval: 5s
    external_labels: {shop_url: "https://shop.example"}
    input_series:
      - {series: 'firstcome_alarm{instance="n1",name="mail_held"}', values: "0x11 1x24"}
      - {series: 'firstcome_alarm{instance="n2",name="mail_held"}', values: "0x11 1x24"}
    alert_rule_test:
      - {eval_time: 90s, alertname: FirstcomeMailWaits}
      - eval_time: 150s
        alertname: FirstcomeMailWaits
        exp_alerts:
          - exp_labels: {severity: page, name: mail_held}
            exp_annotations:
              summary: "Sign-up codes do not arrive in time: mail_held."
              description: firstcome doctor names the cause. Codes expire after 10 minutes; notices wait.
              runbook_url: https://shop.example/manual/runbook/mail-held

  - name: failures count, refusals do not
    interval: 5s
    external_labels: {shop_url: "https://shop.example"}
    input_series:
      - series: firstcome_http_request_duration_seconds_count{instance="n1",route="/v1/orders",method="POST",status_class="2xx"}
        values: "0+10x60"
      - series: firstcome_http_request_duration_seconds_count{instance="n1",route="/v1/orders",method="POST",status_class="4xx"}
        values: "0+80x60"
      - series: firstcome_http_request_duration_seconds_count{instance="n1",route="/v1/orders",method="POST",status_class="5xx"}
        values: "0x24 0+10x36"
    alert_rule_test:
      - {eval_time: 2m, alertname: FirstcomePurchasesFail}
      - eval_time: 5m
        alertname: FirstcomePurchasesFail
        exp_alerts:
          - exp_labels: {severity: page}
            exp_annotations:
              summary: 50% of the purchases fail.
              description: firstcome_http_problems_total says with which codes, and the manual says what each of them means. A refusal, such as sold_out, is no failure and not counted here.
              runbook_url: https://shop.example/manual/reference/errors

  - name: a disk that fills up pages before it is low
    interval: 1m
    external_labels: {shop_url: "https://shop.example"}
    input_series:
      - {series: 'firstcome_disk_low{instance="n1"}', values: "0x60"}
      - {series: 'firstcome_disk_free_bytes{instance="n1"}', values: "20000000000-300000000x60"}
      - {series: 'firstcome_disk_free_bytes{instance="n2"}', values: "20000000000x60"}
    alert_rule_test:
      - eval_time: 20m
        alertname: FirstcomeDiskFull
        exp_alerts:
          - exp_labels: {severity: page, instance: n1}
            exp_annotations:
              summary: The disk of n1 is almost full, or will be within an hour.
              description: Make room, or use a larger disk. Once a majority of the nodes is low on space, new orders get 503.
              runbook_url: https://shop.example/manual/operate/failures#full-disks

  - name: a failing webhook keeps its alert when the failures disable it
    interval: 1m
    external_labels: {shop_url: "https://shop.example"}
    input_series:
      - {series: 'firstcome_alarm{instance="n1",name="webhook_failing"}', values: "1x30 0x30"}
      - {series: 'firstcome_webhook_enabled{instance="n1",webhook="whk_1"}', values: "1x10 0x50"}
    alert_rule_test:
      - eval_time: 20m
        alertname: FirstcomeWebhookFailing
        exp_alerts:
          - exp_labels: {severity: ticket}
            exp_annotations:
              summary: A webhook has failed for an hour, or was disabled for its failures.
              description: firstcome alarm list names it. Repair its server and enable it, or disable or remove it.
              runbook_url: https://shop.example/manual/integrate/events#when-your-server-fails
      - eval_time: 40m
        alertname: FirstcomeWebhookFailing
        exp_alerts: []
