# shellcheck shell=bash
# The relay stands in for an authority that cannot be used. The name has no address, so the node's
# probes call nobody.
found --set tls.acme.name=shop.invalid --set "tls.acme.url=https://$(address 7):2525/directory" \
  --set "node.listen.https=$(address 1):8443" --set "node.listen.http=$(address 1):8080"
