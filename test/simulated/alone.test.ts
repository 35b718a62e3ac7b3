/** An organization that trains on its own records, without a federation. */
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { digitsJob, digitsSlice, Fleet, type FleetNode } from "../daemon/fleet.ts";
import { startCli } from "../node/cli/cli.ts";

const ROUNDS = 12;

let fleet: Fleet;
let node: FleetNode;

beforeAll(async () => {
	fleet = await Fleet.start(1, () => ({ budgets: { epsilon: 8, delta: 1e-5 } }));
	node = fleet.node(0);
	const path = join(node.directory, "digits.csv");
	await writeFile(path, digitsSlice(0, 1));
	await node.call("data.add", { name: "digits-8x8", path, description: "digits-8x8" });
});

afterAll(() => fleet?.end());

const alone = (options: Parameters<typeof digitsJob>[0] = {}) => ({
	...digitsJob({ rounds: ROUNDS, ...options }),
	technique: "differential_privacy",
});

it("trains a private model over a kill, pays each round once, and keeps it for predictions", async () => {
	const planned = await node.call("job.plan", { spec: alone() });
	const { id: job } = await node.call("job.submit", { spec: alone() });
	await node.untilJob(job, ({ history }) => history.length >= 3);
	await node.kill();
	await node.start();
	const { history, forecast } = await node.untilCompleted(job);
	expect(planned.forecast?.value).toBeGreaterThan(0.6);
	expect(forecast).toMatchObject({ ...planned.forecast, outcome: { releasedBy: job } });
	expect(history.map(({ round }) => round)).toEqual(Array.from({ length: ROUNDS }, (_, round) => round));
	expect((await node.call("job.rounds", { job, first: 2 })).history).toEqual(history.slice(2));
	expect((await node.call("job.rounds", { job, first: 1e9 })).history).toEqual([]);
	const { rows } = await node.call("budget.report", { job });
	for (const row of rows) {
		expect(row).toMatchObject({ executions: row.released });
		expect(row.epsilon).toBeGreaterThan(0);
		expect(row.epsilon).toBeLessThanOrEqual(6);
	}
	const { differences, charges } = await node.call("budget.audit", {});
	expect({ differences, open: charges.open }).toEqual({ differences: [], open: 0 });
	const { accuracy } = await node.call("model.show", { job });
	expect(accuracy).toBeGreaterThan(0.6);
	expect((await node.call("job.list", {})).jobs.map(({ id }) => id)).toEqual([job]);
});

it("is refused without privacy, with keys about others, and beyond its budget", async () => {
	const submit = (spec: Record<string, unknown>) => node.call("job.submit", { spec: spec as never });
	await expect(submit({ ...alone(), privacy: { mechanism: "none" } })).rejects.toThrow(/without privacy/);
	await expect(submit({ ...alone(), selection: { strategy: "uniform", size: 3 } })).rejects.toThrow(/alone/);
	await expect(submit(digitsJob())).rejects.toMatchObject({ code: "federation.not_member" });
	const { id } = await submit(alone({ epsilon: 8 }));
	const refused = await node.untilJob(id, ({ state }) => state !== "proposed");
	expect(refused).toMatchObject({ state: "rejected", reason: expect.stringMatching(/budget/) });
});

it("checks job files as often as asked, without a job, a charge or an entry for each", async () => {
	const check = (spec: object) => node.call("job.check", { file: JSON.stringify(spec, null, 1) });
	const traces = async () => [
		(await node.call("job.list", {})).jobs.map(({ id }) => id),
		(await node.call("budget.audit", {})).charges,
	];
	const before = await traces();
	const { problems, spec, cost } = await check(alone({ epsilon: 1 }));
	expect({ problems, spec, cost }).toMatchObject({
		problems: [],
		spec: alone({ epsilon: 1 }),
		cost: { rounds: ROUNDS, parameters: 650 },
	});
	expect(cost!.budget!.epsilonAfter).toBeGreaterThan(cost!.budget!.epsilonBefore);
	for (const [wrong, problem] of [
		[alone({ epsilon: 8 }), { code: "budget.exceeded", key: "privacy.epsilon" }],
		[alone({ rounds: 0 }), { key: "training.rounds", line: expect.any(Number) }],
		[{ ...alone(), training: { rounds: 2, expectedBatch: -1 } }, { key: "training.expectedBatch" }],
		[{ ...alone(), model: { kind: "logistic_regression" } }, { key: "model" }],
		[{ ...alone(), data: { set: "unknown" } }, { key: "data.set" }],
		[digitsJob(), { key: "technique" }],
		[[], { code: "job.invalid_file" }],
	] as const) {
		const found = await check(wrong);
		expect(found.problems).toMatchObject([problem]);
		expect(found.spec).toBeUndefined();
	}
	expect((await node.call("job.check", { file: "a: 1\na: 2" })).problems).toMatchObject([{ line: 2 }]);
	expect(await traces()).toEqual(before);
	const { entries } = await node.call("audit.entries", { types: ["rpc.called"] });
	// The first call, and the count of the others if that was due.
	expect(entries.filter(({ facts }) => facts.method === "job.check").length).toBeOneOf([1, 2]);
});

/** Semicolons, decimal commas, text columns and gaps; who was long in hospital comes back. */
function patients(count: number): string {
	const records = Array.from({ length: count }, (_, i) => {
		const days = 1 + ((i * 37) % 40);
		const weight = i % 9 === 0 ? "" : `${50 + ((i * 53) % 50)},5`;
		const ward = ["surgery", "medicine", "eyes"][i % 3];
		return [`P${i}`, days, ward, weight, i % 5 === 0 ? "oui" : "non", days > 20 ? "ja" : "nein"].join(";");
	});
	return ["patient id;days;ward;weight;smokes;readmitted", ...records, ""].join("\n");
}

it("takes a file to a private model in one command, and says what it cost", async () => {
	const folder = await mkdtemp(join(tmpdir(), "althing-train-"));
	try {
		const file = join(folder, "patients.csv");
		await writeFile(file, patients(3000));
		const train = async (...args: string[]) => {
			const global = ["--json", "--data-dir", join(folder, "node")];
			const command = ["train", file, "--epsilon", "3", "--output", join(folder, "model"), ...args];
			const { code, stdout } = await startCli([...global, ...command], {
				env: { ALTHING_PASSPHRASE: "a passphrase for tests" },
			}).ended;
			return { code, answer: JSON.parse(stdout) };
		};
		expect(await train("--label", "weight of all")).toMatchObject({ answer: { code: "train.no_column" } });
		const { code, answer } = await train("--label", "readmitted");
		expect({ code, answer }).toMatchObject({ code: 0, answer: { dataset: "patients" } });
		expect(answer.accuracy).toBeGreaterThan(0.8);
		expect(answer.budget.spent).toBeLessThanOrEqual(3);
		const card = await readFile(join(folder, "model", "model-card.md"), "utf8");
		expect(card).toContain("one organization trained alone");
		expect(card).toMatch(/days clamped to \S+, \d+/);
		// The id is the person, so it is no predictor, and appears only among the schema's sources.
		expect(card.split("\n").filter((line) => line.includes("patient id"))).toEqual([
			expect.stringContaining("read from the file's header: names"),
			expect.stringContaining("declared as public: kinds (patient id)"),
		]);
		// The description is paid for.
		const again = await train("--label", "readmitted", "--force");
		expect(again.answer.epsilon.description).toBe(0);
		expect(again.answer.budget.spent).toBeGreaterThan(answer.budget.spent);
	} finally {
		await rm(folder, { recursive: true, force: true });
	}
});
