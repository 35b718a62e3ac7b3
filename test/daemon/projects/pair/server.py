import flwr

flwr.server.start_server(server_address="127.0.0.1:1", config=flwr.server.ServerConfig(num_rounds=2))
