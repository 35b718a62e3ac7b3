/** Strategies that are judged by a trial, compared with Flower's own loop: without nodes, and on three of them. */

import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { approveFromInbox } from "../asPeopleDo.ts";
import { Fleet } from "../fleet.ts";
import { addWhenAttached, TESTS, useFlower, useOldFlower, writeDigits } from "./flowerProcesses.ts";

const TEST_MS = 900_000;
const FOLDER = join(TESTS, "strategies");
const { ALTHING_FLOWER_PACKAGES, ALTHING_OLDFLOWER_PACKAGES: OLDER = "" } = process.env;
const current = useFlower(ALTHING_FLOWER_PACKAGES);
// The first release with each API. Both borrow what they import from the other two installations.
const firstMessages = useFlower([join(OLDER, "first-message-api"), ALTHING_FLOWER_PACKAGES ?? ""]);
const oldest = useOldFlower([join(OLDER, "oldest"), OLDER]);
const older = useOldFlower(OLDER);
const canRun = current.canRun && OLDER !== "" && older.canRun;

describe.skipIf(!canRun)("strategies without nodes", { timeout: TEST_MS }, () => {
	it.for([
		{ version: "1.47", flower: current, file: "strategy_cases.py", cases: [] },
		{ version: "1.21", flower: firstMessages, file: "strategy_cases.py", cases: ["Message*restart"] },
		{ version: "1.12", flower: older, file: "strategy_cases.py", cases: ["fedadam"] },
		{ version: "1.4", flower: oldest, file: "older_cases.py", cases: ["form_of", "looks_at", "means_of"] },
	])(
		"pass their cases under flwr $version",
		async ({ version, flower: { python, scratch }, file, cases }) => {
			const { stdout } = await python(
				scratch(),
				"-c",
				"import importlib.metadata as m; print(m.version('flwr'))",
			);
			expect(stdout).toBe(`${version}.0\n`);
			const { stderr } = await python(
				scratch(),
				join(TESTS, file),
				...cases.flatMap((one) => ["-k", `*${one}*`]),
			);
			expect(stderr).toMatch(/Ran [1-9]\d* tests?.*\n\nOK/);
		},
	);
});

describe.skipIf(!canRun)("a strategy of the project's own on three nodes", { timeout: TEST_MS }, () => {
	const { python, scratch } = current;
	let fleet: Fleet;
	let directories: string[];
	beforeAll(async () => {
		fleet = await Fleet.start(3);
		await fleet.found({ privacyFloor: { requireDifferentialPrivacy: false, techniques: ["none"] } });
		directories = fleet.nodes.map(({ directory }) => directory);
		for (const [place, directory] of directories.entries()) await writeDigits(directory, place);
	}, TEST_MS);
	afterAll(() => fleet?.end());

	/** Runs four rounds. With `crashes`, the third organization's process ends in round 3, and starts again. */
	async function submit(name: string, strategy: string, crashes = false) {
		for (const node of fleet.nodes) await node.call("trainer.add", { name, folder: FOLDER });
		if (crashes) await writeFile(join(directories[2]!, "crash"), "");
		const options = ["--node-config=data-path='digits.csv'", `--run-config=strategy="${strategy}" rounds=4`];
		const processes = Promise.all(
			directories.map(async (directory, place) => {
				const start = () => python(directory, "-m", "althing_node.flower", name, FOLDER, ...options);
				if (crashes && place === 2) await expect(start()).rejects.toThrow("The test ends this process");
				await start();
			}),
		);
		await addWhenAttached(fleet, name, processes);

		const model = { kind: "trainer", name };
		const job = { name, data: { set: name }, model, privacy: { mechanism: "none" } };
		const spec = { ...job, aggregation: { phaseTimeoutMs: 30_000 } };
		const { id } = await fleet.node(0).call("job.submit", { spec });
		await approveFromInbox(fleet.nodes.slice(1), id);
		return { id, processes };
	}

	it.for([
		{ name: "yogi", strategy: "stock.FedYogi()", rounds: 4, crashes: false },
		{ name: "adam", strategy: "OwnAdam()", rounds: 8, crashes: true },
		{ name: "stopping", strategy: "OwnLoop(2.15)", rounds: undefined, crashes: false },
	])("matches Flower: $strategy", async ({ name, strategy, rounds, crashes }, { annotate }) => {
		const { id, processes } = await submit(name, strategy, crashes);
		await processes;
		const { history } = await fleet.node(0).untilCompleted(id);
		if (rounds === undefined) expect(history.at(-1)!.stoppedEarly).toBe(true);
		else expect(history).toHaveLength(rounds);

		await writeFile(join(scratch(), "run-config.json"), JSON.stringify({ strategy, rounds: 4 }));
		const { stdout } = await python(scratch(), join(TESTS, "reference.py"), FOLDER, ...directories);
		const { distance } = JSON.parse(stdout);
		expect(distance).toBeLessThan(1e-5);
		const readLosses = async (folder: string): Promise<Record<string, number>> =>
			JSON.parse(await readFile(join(folder, "losses.json"), "utf8"));
		const flower = await readLosses(scratch());
		const near = Object.entries(flower).map(([round, loss]) => [round, expect.closeTo(loss, 5)]);
		for (const directory of directories)
			expect(await readLosses(directory)).toEqual(Object.fromEntries(near));
		await annotate(JSON.stringify({ althing: await readLosses(directories[0]!), flower, distance }));
	});

	it("fails the job if the organizations' models differ", async () => {
		const rule = "lambda u, w, *_: mean(u, w) * os.path.getsize('digits.csv') / 1e5";
		const { id, processes } = await submit("local", `Rule(${rule})`);
		// They wait for another job until the tests end.
		processes.catch(() => {});
		const readJob = () => fleet.node(0).call("job.show", { job: id });
		await expect
			.poll(async () => (await readJob()).state, { timeout: TEST_MS, interval: 500 })
			.toBe("failed");
		expect(JSON.stringify(await readJob())).toContain("computed different models at different organizations");
	});
});
