# Values for S3 over HTTPS through ingress-nginx. Replace the host, the Secret and the network.
ingress:
  enabled: true
  className: nginx
  hosts: [s3.example.com]
  tlsSecret: s3-example-com  # of type kubernetes.io/tls
  annotations:
    nginx.ingress.kubernetes.io/proxy-body-size: "0"  # the default rejects uploads above 1 MB
    nginx.ingress.kubernetes.io/proxy-request-buffering: "off"
    nginx.ingress.kubernetes.io/proxy-buffering: "off"
    nginx.ingress.kubernetes.io/proxy-http-version: "1.1"
    nginx.ingress.kubernetes.io/proxy-read-timeout: "600"
    nginx.ingress.kubernetes.io/proxy-send-timeout: "600"
# The addresses of the controller's pods. SSE-C and aws:SecureTransport depend on this value.
# Every pod in this network can claim HTTPS and any client address, so keep it narrow.
trustedProxies: [10.244.0.0/16]
console:
  s3Url: https://s3.example.com
