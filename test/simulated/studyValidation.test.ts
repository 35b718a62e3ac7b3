/** `model evaluate --federation` against the same command on the pooled file. A sum needs three members, and a fourth does not train. */
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { Fleet, type FleetNode } from "../daemon/fleet.ts";
import { STUDY_RULES, STUDY_SETTINGS } from "../daemon/generatedStudies.ts";
import { runCli } from "../node/cli/cli.ts";
import { ROWS, type Row, SCHEMA } from "../src/techniques/study/models/rotterdam.ts";

const FEATURES = ["age", "nodes", "size", "pgr"];
const LOGISTIC = `
family: logistic
formula: death ~ age + log1p(nodes) + I(size == ">50")
intercept: -2.1
terms: { age: 0.024, log1p(nodes): 0.7, I(size == ">50")TRUE: 0.8 }
`;
const COX = `
family: cox
formula: Surv(dtime, death) ~ age + log1p(nodes)
terms: { age: 0.014, log1p(nodes): 0.6 }
baselineSurvival: { 1825: 0.77 }
center: 1.2
`;

const slice = (remainder: number) => ROWS.filter((_, row) => row % 8 === remainder);
/** The fourth member has no `visits` until the models are trained. */
const [VISITS, LATER] = [[0, 1, 2, 3].map(slice), [4, 5, 6, 7].map(slice)];

let fleet: Fleet;
let [splines, network, pooled] = ["", "", ""];
const seen = new Set<string>();

const attempt = (node: FleetNode, ...args: string[]) => runCli(["--data-dir", node.directory, ...args]);

async function answer(node: FleetNode, ...args: string[]) {
	const { code, stdout, stderr } = await attempt(node, ...args, "--json");
	expect(code, stderr + stdout).toBe(0);
	return JSON.parse(stdout);
}

async function write(name: string, text: string): Promise<string> {
	await writeFile(join(fleet.base, name), text);
	return join(fleet.base, name);
}

const writeRows = (name: string, rows: readonly Row[]) =>
	write(`${name}.csv`, [Object.keys(rows[0]!), ...rows.map(Object.values)].join("\n"));

async function register(at: number, name: string, rows: readonly Row[], ...flags: string[]) {
	await answer(fleet.node(at), "data", "add", name, await writeRows(`${name}-${at}`, rows), ...flags);
}

async function complete(spec: object, nodes = fleet.nodes.slice(0, 3)): Promise<string> {
	const { id } = await fleet.node(0).call("job.submit", { spec: spec as never });
	await approve(id);
	await Promise.all(nodes.map((node) => node.untilCompleted(id)));
	return id;
}

/** Approves a job wherever it waits for a person. */
async function approve(job: string): Promise<void> {
	seen.add(job);
	const isWaiting = (node: FleetNode) =>
		node.events.some((event) => event.type === "job.approval_wanted" && event.job === job);
	await Promise.all(
		fleet.nodes.map(async (node) => {
			const { decision } = await node.untilJob(job, (one) => one.decision !== "pending" || isWaiting(node));
			if (decision === "pending") await node.call("job.approve", { job });
		}),
	);
}

/** Runs the command at the first member. */
async function validate(...args: string[]) {
	const first = fleet.node(0);
	const running = answer(first, "model", "evaluate", ...args, "--federation", "--timeout", "60");
	const findJob = async () => (await first.call("job.list", {})).jobs.find(({ id }) => !seen.has(id))?.id;
	const job: string = await Promise.race([first.until("the job", findJob), running.then(({ job }) => job)]);
	await approve(job);
	return running;
}

const onPooledFile = (...args: string[]) =>
	answer(fleet.node(0), "model", "evaluate", ...args, "--data", pooled);

type Measures = Record<string, { value: number; interval: [number, number] }>;

/** The federation's AUC and concordance come from bins, and all else from the same sums. */
function expectSame(
	federated: { measures: Measures; suppressed?: { accuracy?: boolean } },
	local: { measures: Measures },
): void {
	// A model that was trained with noise may predict one class for only a few records. Its accuracy is then withheld.
	const compared = Object.entries(local.measures).filter(
		([name]) => name !== "accuracy" || !federated.suppressed?.accuracy,
	);
	expect(compared.length).toBeGreaterThan(0);
	for (const [name, { value }] of compared)
		expect
			.soft(federated.measures[name]?.value, name)
			.toBeCloseTo(value, /auc|concordance|calibration/.test(name) ? 2 : 5);
}

function expectCovered(noised: { measures: Measures }, local: { measures: Measures }, name: string): void {
	const [low, high] = noised.measures[name]!.interval;
	expect(Math.abs(noised.measures[name]!.value - local.measures[name]!.value)).toBeLessThan(high - low);
	expect(high - low).toBeLessThan(0.2);
}

beforeAll(async () => {
	fleet = await Fleet.start(4, () => STUDY_SETTINGS);
	await fleet.found({
		privacyFloor: { ...STUDY_RULES.privacyFloor, techniques: ["none", "distributed_gaussian"] },
	});
	const schema = await write("schema.yaml", JSON.stringify(SCHEMA));
	pooled = await writeRows("pooled", LATER.flat());
	for (const at of [0, 1, 2]) await register(at, "visits", VISITS[at]!, "--schema", schema);

	const training = { technique: "federated_learning" };
	const data = { set: "visits", features: FEATURES };
	const timed = { ...data, features: ["age", "nodes"], time: "dtime", event: "death", horizons: [1825] };
	splines = await complete({ ...training, name: "splines", data: timed, privacy: { mechanism: "none" } });
	network = await complete({
		...training,
		name: "network",
		data,
		model: { kind: "logistic_regression" },
		training: { rounds: 4, optimizer: "sgd", serverLearningRate: 2 },
		privacy: { mechanism: "distributed_gaussian", epsilon: 3, delta: 1e-6, samplingRate: 0.5 },
	});

	const shared = ["--schema", "visits", "--budget-of", "visits", "--reason", "new records"];
	await register(0, "later", LATER[0]!, ...shared);
	await register(1, "later", LATER[1]!, ...shared, "--stream");
	await register(2, "later", LATER[2]!, "--schema", schema);
	await register(3, "later", LATER[3]!, "--schema", schema);
	await register(3, "visits", VISITS[3]!, "--schema", schema);
});

afterAll(() => fleet?.end());

it("validates a model on later records, also at a member that did not train it", async () => {
	expect((await fleet.node(3).call("model.list", {})).models).toEqual([]);
	const found = await validate(splines, "--data", "later", "--exact");
	const local = await onPooledFile(splines);
	expect(found).toMatchObject({ records: local.records, events: local.events });
	expectSame(found, local);

	const { stdout } = await attempt(fleet.node(3), "job", "show", found.job);
	expect(stdout).toContain("all records of another dataset");
	expect(stdout).toContain("also to members that did not take part");
});

it("uses only the trainers' test sets of the training dataset, with the fit that never saw them", async () => {
	const found = await validate(splines, "--exact");
	expect(found.horizons).toMatchObject([{ time: 1825, measures: { auc: {} } }]);
	const own = await Promise.all([0, 1, 2].map((at) => answer(fleet.node(at), "model", "evaluate", splines)));
	expect(found.records).toBe(own.reduce((sum, { records }) => sum + records, VISITS[3]!.length));
	expect((await attempt(fleet.node(0), "job", "show", found.job)).stdout).toContain("a second model");

	const refused = await attempt(
		fleet.node(0),
		"model",
		"evaluate",
		splines,
		"--federation",
		"--exact",
		"--all-records",
	);
	expect(refused.stderr).toContain("would measure it on its training records");
});

it("validates a network, with and without noise", async () => {
	const local = await onPooledFile(network);
	expectSame(await validate(network, "--data", "later", "--exact"), local);
	expectCovered(await validate(network, "--data", "later", "--epsilon", "6"), local, "auc");
});

it("validates published coefficients, with and without noise", async () => {
	const logistic = ["--coefficients", await write("logistic.yaml", LOGISTIC)];
	const question = ["--by", "age:18,55,100", "--thresholds", "0.3,0.5"];
	const cohort = [...logistic, "--where", "age >= 30"];
	const found = await validate(...cohort, "--data", "later", "--exact", "--sites", ...question);
	const local = await onPooledFile(...cohort, ...question);
	expect(found).toMatchObject({ records: local.records, events: local.events, bySite: [{}, {}, {}, {}] });
	expectSame(found, local);
	for (const at of [0, 1]) expectSame(found.groups[at], local.groups[at]);
	expect(found.thresholds[1].sensitivity.value).toBeCloseTo(local.thresholds[1].sensitivity.value, 6);

	const cox = ["--coefficients", await write("cox.yaml", COX)];
	const [federated, ofFile] = [
		await validate(...cox, "--data", "later", "--exact"),
		await onPooledFile(...cox),
	];
	expectSame(federated, ofFile);
	expect(federated.horizons[0].measures.meanPredicted.value).toBeCloseTo(
		ofFile.horizons[0].measures.meanPredicted.value,
		6,
	);
	expectCovered(await validate(...cohort, "--data", "later", "--epsilon", "6"), local, "auc");
});

it("validates a column of points, with and without noise", async () => {
	const score = ["--score-column", "nodes", "--outcome", "death"];
	const local = await onPooledFile(...score);
	expectSame(await validate(...score, "--data", "later", "--exact"), local);
	expectCovered(await validate(...score, "--data", "later", "--epsilon", "6"), local, "auc");
});

it("validates a study's fit on other records only", async () => {
	const analyses = [{ kind: "cox", formula: "Surv(dtime, death) ~ age + log1p(nodes)", where: "age < 80" }];
	const study = { name: "fit", technique: "study", data: { set: "visits" }, privacy: { mechanism: "none" } };
	const fit = await complete({ ...study, analyses }, fleet.nodes);
	const refused = await attempt(fleet.node(0), "model", "evaluate", fit, "--federation", "--exact");
	expect(refused.stderr).toContain("was fitted to all records of dataset visits");

	const found = await validate(fit, "--data", "later", "--exact", "--horizons", "1825");
	const local = await onPooledFile(fit, "--horizons", "1825");
	expect(found.records).toBe(local.records);
	expectSame(found, local);
});

it("goes on without a member that lacks the data, and tells only the owner of an overlap", async () => {
	await register(
		0,
		"mixed",
		[...VISITS[0]!.slice(0, 200), ...LATER[0]!.slice(0, 100)],
		"--schema",
		"visits",
		"--budget-of",
		"visits",
		"--reason",
		"mixed",
	);
	for (const at of [1, 2]) await register(at, "mixed", LATER[at + 1]!.slice(0, 300), "--schema", "visits");
	const found = await validate(splines, "--data", "mixed", "--exact");
	expect(found.records).toBe(900);
	expect(found.coverage.members).toContainEqual(
		expect.objectContaining({ peer: fleet.node(3).peer, gap: "refused" }),
	);

	const [first, second, , fourth] = await Promise.all(
		fleet.nodes.map((node) => node.call("job.show", { job: found.job })),
	);
	expect(first!.fileWarnings).toEqual([expect.stringContaining("shares rows or persons with visits")]);
	expect(JSON.stringify(second)).not.toContain("shares rows or persons");
	expect(fourth!.reason).toContain("althing data add mixed FILE");
});

it("keeps the evaluation of version 0.4.0 for its command line, and says how to get the full validation", async () => {
	const privacy = ["--data", "later", "--epsilon", "2", "--delta", "1e-7"];
	const older = await validate(network, ...privacy);
	expect(older.notice).toContain("all records of dataset later, add --full-validation");
	expect(await fleet.node(0).call("job.show", { job: older.job })).toMatchObject({ technique: "query" });

	const full = await validate(network, ...privacy, "--full-validation");
	const { spec } = await fleet.node(0).call("job.show", { job: full.job });
	expect(spec).toMatchObject({ technique: "study", privacy: { delta: 1e-7 } });
	expect(full.records).toBeGreaterThan(3 * older.records);
});

it("lets a validated file be delivered for a retraining, with or without --budget-of", async () => {
	const extend = (at: number) => ["data", "extend", "visits", join(fleet.base, `later-${at}.csv`)];
	expect(await answer(fleet.node(0), ...extend(0))).toMatchObject({ rows: LATER[0]!.length });

	const third = fleet.node(2);
	const [{ epsilonSpent }] = (await answer(third, "budget", "show", "later")).budgets;
	expect((await attempt(third, ...extend(2))).stderr).toContain("althing data rm");
	await answer(third, "data", "rm", "later");
	expect((await answer(third, ...extend(2))).delivery.epsilonSpent).toBeCloseTo(epsilonSpent, 6);
});
