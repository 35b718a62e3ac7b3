/** Each organization's own figures and scalars, from sent code on three daemons, in the CLI and in TensorBoard. */
import { execFile, spawnSync } from "node:child_process";
import { readdir, readFile, stat, writeFile } from "node:fs/promises";
import { delimiter, join } from "node:path";
import { promisify } from "node:util";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import type { JobCurve } from "#node/api/jobs/curves.ts";
import { runCli } from "../../node/cli/cli.ts";
import { findPython } from "../../python.ts";
import { digitsJob, digitsSlice, Fleet, type FleetNode } from "../fleet.ts";

const TEST_MS = 600_000;
const SDK = join(import.meta.dirname, "../../../sdk/python/src");
const PYTHON = findPython();
const ENV = {
	PYTHONPATH: [SDK, process.env.ALTHING_TENSORBOARD_PACKAGES ?? []].flat().join(delimiter),
	PYTHONDONTWRITEBYTECODE: "1",
	OMP_NUM_THREADS: "1",
};
const HAS_TENSORBOARD = spawnSync(PYTHON.program, ["-c", "import tensorboard"], { env: ENV }).status === 0;
const NAME = "digits-trainer";
const TAG = "wards/secret-tag";
const SCHEMA = {
	name: "digits-v1",
	label: { kind: "class", column: "digit", classes: [..."0123456789"] },
	features: { heldBy: "trainer" },
};
const NOISE = { mechanism: "distributed_gaussian", epsilon: 4, delta: 1e-6, samplingRate: 0.2 };
/** Replaces the fixture's model. With noise, the first site logs far more than an answer's header holds. */
const LOGGING_MODEL = `
import itertools
from althing_node import log_scalar

class Logging(SoftmaxRegression):
    steps = itertools.count()
    metrics = {"even": lambda record: 10 + model.labels[record] % 2}

    def gradient_sum(self, records):
        for value in (1, 2):
            log_scalar("${TAG}", numpy.float32(value), next(self.steps))
        log_scalar("diverged", float("nan"))
        return super().gradient_sum(records)

    def clipped_sum(self, records, norm):
        for step in range(150_000 if len(rows) > 800 and len(records) > 20 else 0):
            log_scalar(f"many/{step % 50}", step, step)
        log_scalar("vector", numpy.zeros(3))
        return super().clipped_sum(records, norm)

model = Logging(rows)
`;

type Runs = Record<string, Record<string, [number, number | string][]>>;

let fleet: Fleet;
let node: FleetNode;
let code: { path: string; text: string }[];
let exact: string;

const tokenFiles: Record<string, string> = {};

function submit(keys: object): Promise<{ id: string }> {
	const spec = {
		...digitsJob({ set: "digits" }),
		model: { kind: "trainer", name: NAME },
		training: { algorithm: "fedsgd", rounds: 3, evaluateEveryRounds: 1 },
		privacy: { mechanism: "none" },
		aggregation: { phaseTimeoutMs: 30_000, contributionTimeoutMs: 120_000 },
		...keys,
	};
	return node.call("job.submit", { spec, code });
}

async function approveCode(at: FleetNode, request: string): Promise<void> {
	await at.call("trainer.approve", { request });
	await at.call("data.add", { name: "digits", path: `trainer://${NAME}`, description: SCHEMA });
}

/** Approves a job at the other organizations, and its code if that is new. */
async function approve(job: string): Promise<void> {
	for (const other of fleet.nodes.slice(1)) {
		await other.untilEvent("job.approval_wanted", (event) => event.job === job);
		const request = (await other.call("inbox.show", { request: job })).code?.request;
		if (request !== undefined) await approveCode(other, request);
		await other.call("job.approve", { job });
	}
}

async function curvesOf(job: string): Promise<JobCurve[]> {
	await Promise.all(fleet.nodes.map((one) => one.untilCompleted(job)));
	return Promise.all(fleet.nodes.map((one) => one.call("job.curve", { job })));
}

/** The federation's figures of an exact job are the sites', weighted by their test records. */
function expectWeightedMeans(curves: readonly JobCurve[], rounds: number): void {
	expect(curves[0]!.rounds).toHaveLength(rounds);
	for (const [at, { federation }] of curves[0]!.rounds.entries()) {
		const sites = curves.map(({ rounds }) => rounds[at]!.site!);
		const total = sites.reduce((sum, { testRecords }) => sum + testRecords!, 0);
		for (const name of ["evaluationLoss", "accuracy"] as const) {
			// The first model gets no record right, and a score of exactly 0 cannot be told from one that was not measured.
			if (name === "accuracy" && at === 0) continue;
			const mean = sites.reduce((sum, site) => sum + (site[name]! * site.testRecords!) / total, 0);
			expect(mean, `${name} in round ${at}`).toBeCloseTo(federation![name]!, 2);
		}
	}
}

function python(role: string, ...args: string[]) {
	const env = { ...ENV, ALTHING_DATA_DIR: node.directory, ALTHING_TOKEN_FILE: tokenFiles[role] };
	return promisify(execFile)(PYTHON.program, args, { env, cwd: fleet.base });
}

const writeEvents = (role: string, ...args: string[]) =>
	python(role, "-m", "althing_node.tensorboard", ...args);

async function readEvents(folder: string): Promise<Runs> {
	return JSON.parse((await python("auditor", join(import.meta.dirname, "read_events.py"), folder)).stdout);
}

const althing = (role: string, ...args: string[]) =>
	runCli(["--data-dir", node.directory, "--token-file", tokenFiles[role]!, ...args]);

describe.skipIf(!HAS_TENSORBOARD)("curves", { timeout: TEST_MS }, () => {
	beforeAll(async () => {
		fleet = await Fleet.empty();
		for (const index of [0, 1, 2]) {
			// A half, a quarter and an eighth of the digits, so that the weights matter.
			const records = join(fleet.base, `digits-${index}.csv`);
			await writeFile(records, digitsSlice(2 ** index - 1, 2 ** (index + 1)));
			const environment = { PYTHONPATH: SDK, OMP_NUM_THREADS: 1 };
			await fleet.add({
				organization: `Clinic ${index}`,
				budgets: { epsilon: 8, delta: 1e-5 },
				policy: { autoApproveJobs: false },
				bundles: { records: { [NAME]: records }, python: PYTHON.program, readOnly: [SDK], environment },
			});
		}
		await Promise.all(fleet.nodes.map((one) => one.start()));
		await fleet.found({
			privacyFloor: { requireDifferentialPrivacy: false, techniques: ["distributed_gaussian", "none"] },
		});
		node = fleet.node(0);
		for (const role of ["data_scientist", "privacy_officer", "auditor"] as const) {
			tokenFiles[role] = join(fleet.base, `${role}.token`);
			const { token } = await node.call("token.create", { name: role.replace("_", "-"), role });
			await writeFile(tokenFiles[role], token, { mode: 0o600 });
		}

		const script = await readFile(join(import.meta.dirname, "../fixtures/digits-trainer/train.py"), "utf8");
		const text = script
			.replace("sys.argv[1]", '__import__("os").environ["ALTHING_RECORDS"]')
			.replace("model = SoftmaxRegression(rows)\n", LOGGING_MODEL);
		code = [{ path: "train.py", text }];
		await approveCode(node, await submit({}).catch((error) => error.facts.request));

		const training = { algorithm: "fedsgd", rounds: 3, evaluateEveryRounds: 1, metrics: { even: [10, 12] } };
		exact = (await submit({ name: "exact", training })).id;
		const following = writeEvents("privacy_officer", exact, "--logdir", "followed", "--follow");
		await approve(exact);
		await following;
	}, TEST_MS);
	afterAll(() => fleet?.end());

	it("have each site's figures, which add up to the federation's", async () => {
		const curves = await curvesOf(exact);
		expectWeightedMeans(curves, 4);
		const finals = curves.map(({ rounds }) => rounds.at(-1)!);
		expect(new Set(finals.map(({ site }) => site!.evaluationLoss))).toHaveLength(3);
		expect(finals[0]).toMatchObject({ round: 3, isFinal: true });
		expect(finals[0]!.site!.namedMetrics).toEqual([{ name: "even", value: expect.closeTo(10.5, 0.5) }]);
		expect((await node.call("job.curve", { job: exact, first: 3 })).rounds).toEqual([finals[0]]);
	});

	it("have the script's scalars from the sandbox, also after a restart", async () => {
		const [before] = await curvesOf(exact);
		expect(before!.rounds[1]!.scalars).toMatchObject([
			{
				tag: TAG,
				count: 2,
				mean: 1.5,
				points: [
					{ 0: 2, 1: 1 },
					{ 0: 3, 1: 2 },
				],
			},
			{ tag: "diverged", count: 1, mean: "NaN", points: [] },
		]);
		await node.kill();
		await node.start();
		expect(await node.call("job.curve", { job: exact })).toEqual(before);
	});

	it("are printed side by side, and `job show` leads there", async () => {
		const { stdout } = await althing("privacy_officer", "job", "curve", exact);
		expect(stdout).toMatch(
			/^ROUND +LOSS +LOSS HERE +ACCURACY +ACCURACY HERE +even +even HERE +TESTED HERE\n1 /,
		);
		expect(stdout).toMatch(/\nfinal .*\n\nSCALAR +ROUND +MEAN +VALUES\nwards\/secret-tag +1 +1.5 +2\n/);
		const asJson = await althing("privacy_officer", "--json", "job", "curve", exact);
		expect(JSON.parse(asJson.stdout)).toEqual(await node.call("job.curve", { job: exact }));
		expect((await althing("data_scientist", "job", "show", exact)).stdout).toContain("althing job curve");
	});

	it("reach no data scientist, auditor, log, event or report", async () => {
		const audited = await althing("auditor", "job", "curve", exact);
		expect(audited.stdout).toMatch(/^ROUND +LOSS +ACCURACY +even\n1 .*own figures and scalars are left out/s);
		const refused = await althing("data_scientist", "--json", "job", "curve", exact);
		expect(refused.stdout + refused.stderr).toContain("rpc.forbidden");

		const { evaluationLoss } = (await node.call("job.curve", { job: exact })).rounds[2]!.site!;
		const { base64 } = await node.call("job.report", { job: exact, format: "html" });
		const shown = JSON.stringify([
			await node.call("job.show", { job: exact }),
			await node.call("audit.entries", {}),
			await althing("auditor", "--json", "job", "curve", exact),
			Buffer.from(base64, "base64").toString(),
			fleet.nodes.map(({ log, events }) => [log, events]),
		]);
		expect(shown).toContain("job.round");
		expect(shown).not.toContain("secret-tag");
		expect(shown).not.toContain(`${evaluationLoss}`);
	});

	it("are written for TensorBoard once, at the same steps", async () => {
		const folder = `followed/exact-${exact.slice(0, 12)}`;
		const runs = await readEvents(folder);
		const { rounds } = await node.call("job.curve", { job: exact });
		const losses = (of: "site" | "federation") =>
			rounds.map((one) => [one.round + 1, Math.fround(one[of]!.evaluationLoss!)]);
		expect(runs.federation!.loss).toEqual(losses("federation"));
		expect(runs.federation).not.toHaveProperty("epsilon");
		expect(runs["site-Clinic_0"]!.loss).toEqual(losses("site"));
		expect(runs["script-Clinic_0"]).toEqual({
			[TAG]: [1, 2, 3].map((step) => [step, 1.5]),
			diverged: [1, 2, 3].map((step) => [step, "nan"]),
		});
		expect((await stat(join(fleet.base, folder, "site-Clinic_0"))).mode & 0o077).toBe(0);

		for (const _ of [1, 2])
			await writeEvents("privacy_officer", exact, "--logdir", "followed", "--script-steps");
		const steps = { [TAG]: [0, 1, 2, 3, 4, 5].map((step) => [step, 1 + (step % 2)]) };
		expect(await readEvents(folder)).toEqual({ ...runs, "steps-Clinic_0": steps });
	});

	it("are the federation's alone in a data scientist's or an auditor's TensorBoard", async () => {
		for (const role of ["data_scientist", "auditor"]) {
			const { stderr } = await writeEvents(role, "exact", "--logdir", role);
			expect(stderr).toContain("may not read this organization's own metrics");
			expect(await readdir(join(fleet.base, role, `exact-${exact.slice(0, 12)}`))).toEqual(["federation"]);
		}
		await expect(writeEvents("data_scientist", "f".repeat(12))).rejects.toMatchObject({
			code: 1,
			stderr: expect.stringMatching(/^error: [^\n]*\n$/),
		});
	});

	it("cost a job with noise no round, whatever the script logs", async () => {
		const noisy = (await submit({ name: "noisy", privacy: NOISE })).id;
		await approve(noisy);
		const [curve] = await curvesOf(noisy);
		const { history } = await node.call("job.show", { job: noisy });
		expect(history.map(({ survivors, attempt }) => [survivors.length, attempt])).toEqual(
			Array(3).fill([3, 0]),
		);

		const { scalars, droppedScalars } = curve!.rounds[0]!;
		const { site } = curve!.rounds[1]!;
		expect(site!.accuracy! * site!.testRecords!).toBeCloseTo(
			Math.round(site!.accuracy! * site!.testRecords!),
			9,
		);
		expect(scalars).toHaveLength(50);
		expect(scalars![0]).toMatchObject({ tag: "many/0", count: 3000, mean: 74_975 });
		expect(droppedScalars).toBe(1);
		expect(curve!.notes.join()).toContain("were dropped");

		await writeEvents("data_scientist", noisy, "--logdir", "noisy");
		const { federation } = await readEvents(`noisy/noisy-${noisy.slice(0, 12)}`);
		expect(federation!.epsilon!.slice(0, 3)).toEqual(
			history.map(({ round, epsilonSpent }) => [round + 1, Math.fround(epsilonSpent)]),
		);
	});

	it("leave out the evaluations of personal models", async () => {
		const training = { algorithm: "fedavg", rounds: 2, evaluateEveryRounds: 1 };
		const { id } = await submit({ training, personalization: { method: "ditto" } });
		await approve(id);
		expectWeightedMeans(await curvesOf(id), 3);
	});

	it("are deleted by an erasure", async () => {
		const other = fleet.node(1);
		const hasOwn = async () =>
			(await other.call("job.curve", { job: exact })).rounds.map(({ site, scalars }) =>
				Boolean(site ?? scalars),
			);
		expect(await hasOwn()).toEqual([true, true, true, true]);
		await other.call("erasure.order", { dataset: "digits" });
		expect(await hasOwn()).toEqual([false, false, false, false]);
	});
});
