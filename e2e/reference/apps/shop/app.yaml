title: Caddy behind HAProxy, with Webdis and Redis
images: [edge, shop]
requests:
  - {service: haproxy, port: 80, path: /, contains: Kettle, seconds: 2, count: 8}
subjects:
  HAProxyBackendFailing: [storefront]
  StorefrontSluggish: [storefront]
  ShopBudgetBurn: [storefront]
  HomePageCheck: [haproxy, storefront]
