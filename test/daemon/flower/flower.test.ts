/** Unchanged Flower apps on three nodes, compared with Flower's own strategies. */

import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { flowerJob, runFlowerJob } from "../../src/techniques/training/ownLoop/flowerSites.ts";
import { approveFromInbox } from "../asPeopleDo.ts";
import { Fleet } from "../fleet.ts";
import {
	addWhenAttached,
	namedMetricsByRound,
	ROOT,
	TESTS,
	useFlower,
	writeDigits,
} from "./flowerProcesses.ts";

const TEST_MS = 900_000;
const REFERENCE = join(TESTS, "reference.py");
const { python, canRun, scratch } = useFlower(process.env.ALTHING_FLOWER_PACKAGES, "torch", "sklearn");

describe.skipIf(!canRun)("the Flower adapter", { timeout: TEST_MS }, () => {
	it("passes its cases without a node", async () => {
		const { stderr } = await python(scratch(), join(TESTS, "adapter_cases.py"));
		expect(stderr).toMatch(/OK\n$/);
	});

	it("maps each strategy to a job with Flower's result", async () => {
		const references: { name: string; job: object; parameters: number[] }[] = JSON.parse(
			(await python(scratch(), REFERENCE)).stdout,
		);
		expect(references).toHaveLength(6);
		for (const { name, job, parameters: expected } of references) {
			// The clients of reference.py.
			const { parameters } = await runFlowerJob(flowerJob(job), (site, { config }, values) => {
				const factor = site + Number(config["server-round"]) + Number(config["proximal-mu"] ?? 0);
				const delta = values.map((value, i) => Number(config.lr) * ([50, -0.001, 1][i]! * factor - value));
				return { weight: [1, 700, 3e6][site]!, metrics: new Map(), delta };
			});
			for (const [i, value] of parameters.entries()) expect(value / expected[i]!, name).toBeCloseTo(1, 5);
		}
	});
});

describe.skipIf(!canRun)("a Flower app on three nodes", { timeout: TEST_MS }, () => {
	let fleet: Fleet;
	beforeAll(async () => {
		fleet = await Fleet.start(3);
		await fleet.found({ privacyFloor: { requireDifferentialPrivacy: false, techniques: ["none"] } });
		for (const [place, node] of fleet.nodes.entries()) await writeDigits(node.directory, place);
	}, TEST_MS);
	afterAll(() => fleet?.end());

	it.for(["flower-sklearn", "flower-pytorch"])("matches FedAvg: %s", async (name, { annotate }) => {
		const folder = join(ROOT, "examples", name);
		for (const node of fleet.nodes) await node.call("trainer.add", { name, folder });
		const apps = Promise.all(
			fleet.nodes.map(({ directory }) =>
				python(
					directory,
					"-m",
					"althing_node.flower",
					name,
					folder,
					"--node-config",
					"data-path='digits.csv'",
				),
			),
		);
		await addWhenAttached(fleet, name, apps);

		const node = fleet.node(0);
		const job = {
			name,
			data: { set: name },
			model: { kind: "trainer", name },
			aggregation: { phaseTimeoutMs: 30_000 },
		};
		await expect(node.call("job.submit", { spec: { ...job, privacy: { epsilon: 4 } } })).rejects.toThrow(
			"no record-level privacy",
		);
		await expect(node.call("trainer.check", { name })).rejects.toThrow("no record-level privacy");
		const { id } = await node.call("job.submit", { spec: { ...job, privacy: { mechanism: "none" } } });
		const request = await approveFromInbox(fleet.nodes.slice(1), id);
		expect(JSON.stringify(request)).toContain("no record-level privacy");
		await apps;
		const { history, finalEvaluation } = await node.untilCompleted(id);

		const directories = fleet.nodes.map(({ directory }) => directory);
		const flower = JSON.parse((await python(scratch(), REFERENCE, folder, ...directories)).stdout);
		expect(flower.distance).toBeLessThan(1e-4);
		const rounds = namedMetricsByRound([...history, finalEvaluation!]);
		// A round has Flower's training metrics, and its evaluation of the round before.
		const expected = [0, 2, 4, 6].map((at) =>
			Object.entries<number>({ ...flower.metrics[at - 1], ...flower.metrics[at] }),
		);
		expect(rounds).toEqual(
			expected.map((round) =>
				Object.fromEntries(round.map(([key, value]) => [key, expect.closeTo(value, 4)])),
			),
		);
		const model = await node.call("model.show", { job: id });
		expect(model.namedMetrics).toEqual(finalEvaluation!.namedMetrics);
		await annotate(
			JSON.stringify({ althing: rounds.at(-1), flower: flower.metrics.at(-1), distance: flower.distance }),
		);
	});
});
