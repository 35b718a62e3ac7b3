"""MLflow's tracking server on SQLite in the working directory, and MLflow's client, in one process.

`mlflow server` and a client beside it would import MLflow three times. Prints its port, then answers each line
[model URI, CSV text, whether to read cells as texts] with the model's predictions. Ends when its input does.
"""

import io
import json
import logging
import os
import sys
import threading

STORE, ARTIFACTS = "sqlite:///mlflow.db", "mlflow-artifacts:/"
os.environ.update(
    MLFLOW_DISABLE_TELEMETRY="true",
    MLFLOW_MODEL_CATALOG_URI="",
    MLFLOW_SERVER_ENABLE_JOB_EXECUTION="false",
    ORT_DISABLE_TELEMETRY="1",
    # What `mlflow server` hands to its workers.
    _MLFLOW_SERVER_FILE_STORE=STORE,
    _MLFLOW_SERVER_ARTIFACT_ROOT=ARTIFACTS,
    _MLFLOW_SERVER_ARTIFACT_DESTINATION=os.path.abspath("artifacts"),
    _MLFLOW_SERVER_SERVE_ARTIFACTS="true",
)

import mlflow
import pandas
from mlflow.server import app, handlers
from werkzeug.serving import make_server

logging.getLogger("werkzeug").setLevel(logging.ERROR)
handlers.initialize_backend_stores(STORE, STORE, ARTIFACTS)
server = make_server("127.0.0.1", 0, app)
threading.Thread(target=server.serve_forever, daemon=True).start()
mlflow.set_tracking_uri(f"http://127.0.0.1:{server.port}")
mlflow.set_registry_uri(mlflow.get_tracking_uri())
print(server.port, flush=True)

models = {}
for line in sys.stdin:
    uri, csv, as_texts = json.loads(line)
    if uri not in models:
        models[uri] = mlflow.pyfunc.load_model(uri)
    records = pandas.read_csv(io.StringIO(csv), **({"dtype": str, "keep_default_na": False} if as_texts else {}))
    try:
        answer = models[uri].predict(records).to_dict("split")
    except ValueError as error:
        answer = {"error": str(error)}
    print(json.dumps(answer), flush=True)
