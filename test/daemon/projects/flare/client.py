"""Each round adds the site's number to every parameter."""

import nvflare.client as flare

flare.init()
number = int(flare.get_site_name().removeprefix("site-"))
while flare.is_running():
    received = flare.receive()
    params = {name: values + number for name, values in received.params.items()}
    flare.send(flare.FLModel(params=params, metrics={"number": number}))
