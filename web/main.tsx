/** The dashboard: a client of the admin RPC like any other. */
import { render } from "preact";
import { App } from "./frame/App.tsx";
import { signIn } from "./frame/signIn.ts";

void signIn();
render(<App />, document.getElementById("app")!);
