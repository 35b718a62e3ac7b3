/** The dashboard's entry point. The dashboard is an ordinary client of the admin RPC. */
import { render } from "preact";
import { App } from "./frame/App.tsx";
import { signIn } from "./frame/signIn.ts";

void signIn();
render(<App />, document.getElementById("app")!);
