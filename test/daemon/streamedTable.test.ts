/** A table of a database, which the node and its threads read over real sockets. */
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { runCli } from "../node/cli/cli.ts";
import { scriptedPostgres } from "../node/data/scriptedPostgres.ts";
import { digitsSlice, Fleet } from "./fleet.ts";

const SET = "digits-8x8";

it("is streamed into a training", async () => {
	const [header = "", ...lines] = digitsSlice(0, 3).trim().split("\n");
	const table = {
		columns: header.split(",").map((name) => [name, name === "digit" ? "text" : "real"] as const),
		rows: lines.map((line) => line.split(",")),
	};
	const database = await scriptedPostgres({ password: "of a reader", table });
	onTestFinished(() => database.close());
	const fleet = await Fleet.start(1);
	onTestFinished(() => fleet.end());
	const node = fleet.node(0);

	const credentials = join(node.directory, "reader.yaml");
	await writeFile(credentials, "user: reader\npassword: of a reader\n", { mode: 0o600 });
	const { code, stdout, stderr } = await runCli([
		...["--data-dir", node.directory, "--json", "data", "add", SET, "--schema", SET],
		...[`postgres://127.0.0.1:${database.port}/clinic`, "--table", "digits", "--credentials", credentials],
	]);
	expect({ code, stderr }).toEqual({ code: 0, stderr: "" });
	expect(JSON.parse(stdout)).toMatchObject({ streamed: true, rows: 599 });

	const spec = {
		technique: "differential_privacy",
		data: { set: SET },
		model: { kind: "softmax_regression" },
		training: { rounds: 2 },
		privacy: { epsilon: 6, delta: 1e-6 },
	};
	const { id } = await node.call("job.submit", { spec });
	expect((await node.untilCompleted(id)).history.at(-1)?.epsilonSpent).toBeGreaterThan(0);
});
