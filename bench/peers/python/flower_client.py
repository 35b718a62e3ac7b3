"""The ClientApp. Flower starts a process for every message, so this imports nothing of the server."""

from federated_task import site_update
from flwr.client import NumPyClient
from flwr.client.mod import secaggplus_mod
from flwr.clientapp import ClientApp


class Site(NumPyClient):
    def __init__(self, site):
        self._site = site

    def fit(self, parameters, config):
        update, accuracy = site_update(config["job"], self._site, config["round"], parameters[0])
        return [update], 1, {"accuracy": accuracy}


def client_fn(context):
    return Site(context.node_config["site"]).to_client()


app = ClientApp(client_fn=client_fn, mods=[secaggplus_mod])
