# shellcheck shell=bash
# The relay stands in for an authority that cannot be used. No account is created there, so the node
# never gets as far as calling the addresses of its name.
found --set tls.acme.name=localhost --set "tls.acme.url=https://$(address 7):2525/directory" \
  --set "node.listen.https=$(address 1):8443" --set "node.listen.http=$(address 1):8080"
