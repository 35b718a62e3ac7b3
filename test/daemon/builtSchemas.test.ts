/** The build defers schemas (scripts/deferredSchemas.ts); the description of the admin RPC reads all of its own. */
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { methods } from "../../node/rpc/methods/index.ts";
import { openApiDocument } from "../../node/rpc/openapi.ts";
import { VERSION } from "../../node/version.ts";
import { send } from "../node/rpc/harness.ts";
import { Fleet } from "./fleet.ts";

it("a built node describes its methods as the sources do", async () => {
	const fleet = await Fleet.start(1);
	onTestFinished(() => fleet.end());
	const { body } = await send({ socketPath: join(fleet.node(0).directory, "rpc.sock") }, "/openapi.json");
	expect(body.toString()).toBe(JSON.stringify(openApiDocument(methods.values(), VERSION)));
});
