# Envoy sends all calls to the first dealer, and to the second only while the first fails. A dealer is fastest if it
# gets all calls for a table. Only clients set timeouts, so that streams can last.
static_resources:
  listeners:
    - address: {socket_address: {address: 0.0.0.0, port_value: 50051}}
      filter_chains:
        - filters:
            - name: envoy.filters.network.http_connection_manager
              typed_config:
                "@type": "type.googleapis.com/\
                  envoy.extensions.filters.network.http_connection_manager.v3.HttpConnectionManager"
                stat_prefix: clients
                use_remote_address: true
                request_headers_timeout: 10s
                stream_idle_timeout: 0s
                http2_protocol_options:
                  max_concurrent_streams: 128
                  connection_keepalive: {interval: 30s, timeout: 10s}
                http_filters:
                  - name: envoy.filters.http.router
                    typed_config:
                      "@type": type.googleapis.com/envoy.extensions.filters.http.router.v3.Router
                route_config:
                  virtual_hosts:
                    - name: dealers
                      domains: ["*"]
                      routes:
                        - match: {prefix: /}
                          route:
                            cluster: dealers
                            timeout: 0s
                            # Envoy retries if a dealer answers UNAVAILABLE, or if its connection fails. This is safe,
                            # because a command with the same `request_id` is done only once.
                            retry_policy:
                              retry_on: unavailable,reset,connect-failure,refused-stream,retriable-status-codes
                              # A JSON call reports UNAVAILABLE with this status.
                              retriable_status_codes: [503]
                              num_retries: 3
                              retry_back_off: {base_interval: 0.05s, max_interval: 1s}
                              # Prefer the other dealer. Health checks need seconds to notice that one has failed.
                              retry_priority:
                                name: envoy.retry_priorities.previous_priorities
                                typed_config:
                                  "@type": "type.googleapis.com/\
                                    envoy.extensions.retry.priority.previous_priorities.v3.PreviousPrioritiesConfig"
                                  update_frequency: 1

  clusters:
    - name: dealers
      type: STRICT_DNS
      # Not MAGLEV or RING_HASH: with those, a retry ignores `retry_priority` and goes to the failed dealer again.
      lb_policy: ROUND_ROBIN
      # A dealer limits what comes through one connection. So no client may share a connection with others.
      connection_pool_per_downstream_connection: true
      load_assignment:
        cluster_name: dealers
        endpoints:
          - lb_endpoints:
              - endpoint: {address: {socket_address: {address: dealer-1, port_value: 50051}}}
          - priority: 1
            lb_endpoints:
              - endpoint: {address: {socket_address: {address: dealer-2, port_value: 50051}}}
      health_checks:
        - grpc_health_check: {service_name: razz.dealer.v1.DealerService}
          interval: 2s
          timeout: 1s
          unhealthy_threshold: 2
          healthy_threshold: 1
      # The dealers have limits of their own. Those of Envoy are much lower by default.
      circuit_breakers:
        thresholds:
          - max_connections: 10000
            max_pending_requests: 10000
            max_requests: 100000
            max_retries: 10000
      typed_extension_protocol_options:
        envoy.extensions.upstreams.http.v3.HttpProtocolOptions:
          "@type": type.googleapis.com/envoy.extensions.upstreams.http.v3.HttpProtocolOptions
          # A client's connection to a dealer outlives the client by this time, and counts towards the dealer's limits.
          # Keep it short for clients that connect for each call. A connection with a call or a stream is not idle.
          common_http_protocol_options: {idle_timeout: 1s}
          explicit_http_config:
            http2_protocol_options:
              # A dealer accepts 100 streams from each connection. For more, Envoy opens another connection.
              max_concurrent_streams: 100
              connection_keepalive: {interval: 30s, timeout: 10s}
