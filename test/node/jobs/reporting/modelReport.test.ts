/** A trained model's card and report: their checklist, their validations, and who gets which figures. */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, beforeEach, expect, it } from "vitest";
import type { CallContext } from "#node/api/call.ts";
import type { ReportedValidation } from "#node/api/jobs/jobReports.ts";
import type { JobDetail } from "#node/api/jobs/jobs.ts";
import { versionDescription } from "#node/integrations/mlflow/modelPackage.ts";
import { JobReports } from "#node/jobs/reporting/jobReports.ts";
import { Models } from "#node/models/models.ts";
import { openStore, type Store } from "#node/store/index.ts";
import type { Document } from "#src/documents/blocks.ts";
import { parameterCount } from "#src/learning/model.ts";
import { initialOptimizerState } from "#src/learning/optimizer.ts";
import { checkJobSpec, resolveJobSpec } from "#src/techniques/training/job/jobSpec.ts";
import { modelOf } from "#src/techniques/training/plan/plan.ts";
import { encodeGlobalState } from "#src/techniques/training/release/globalState.ts";
import { detailOfStudy } from "#test/src/techniques/study/presentation/jobDetail.ts";
import { finishedStudy } from "#test/src/techniques/study/presentation/studies.ts";

const HOSTILE = "<script>x</script>|[a](b)";
const JOB = "5b".repeat(16);
const spec = resolveJobSpec(
	checkJobSpec({
		name: "deaths",
		technique: "federated_learning",
		description: `- ${HOSTILE}`,
		data: {
			set: "visits",
			description: {
				name: "visits",
				label: { kind: "class", column: HOSTILE, classes: ["no", "yes"] },
				features: { count: 1, bounds: [0, 1], scale: "unit" },
			},
		},
		model: { kind: "logistic_regression" },
		training: { rounds: 1, expectedBatch: 30, finalEvaluationShare: 0.5 },
		privacy: {
			mechanism: "distributed_gaussian",
			epsilon: 2,
			delta: 1e-5,
			clippingNorm: 1,
			samplingRate: 0.1,
		},
	}),
);
const job = {
	id: JOB,
	name: "deaths",
	spec,
	state: "completed",
	model: JOB,
	proposer: "p",
	createdAt: "2026-01-01T00:00:00.000Z",
	participants: [],
	history: [],
} as unknown as JobDetail;

const estimate = (value: number) => ({ value, interval: [value - 0.05, value + 0.05], standardError: 0.025 });
const OWN: ReportedValidation = {
	model: `${JOB.slice(0, 12)}-r1`,
	task: "classification",
	rows: 555,
	records: 555,
	excluded: { outsideCohort: 0, notSelected: 0, noPrediction: 0, noLabel: 0 },
	measures: { auc: estimate(0.77) },
	groups: [{ name: `=${HOSTILE}`, records: 3, measures: { auc: estimate(0.6) } }],
	overlapsTraining: true,
	warnings: [],
	notes: [],
};

let directory: string;
let store: Store;
let models: Models;
let validations: JobDetail[];
const reports = new JobReports(
	async () => [],
	(name, hasEffects) => models.describe(name, hasEffects),
);
const as = (role: string) => ({ caller: { role }, signal: new AbortController().signal }) as CallContext;
const decode = ({ base64 }: { readonly base64: string }) => Buffer.from(base64, "base64").toString();
const readCard = async () => (await models.show({ job: JOB })).card;
const readReport = async (role = "admin") => decode(await reports.file(job, "html", as(role)));

/** Returns the status of each item, by its number. */
async function readChecklist(): Promise<Record<string, string>> {
	const { sections }: Document = JSON.parse(decode(await reports.file(job, "json", as("auditor"))));
	const table = sections.at(-1)!.blocks.find((block) => block.kind === "table")!;
	return Object.fromEntries(table.rows.map(([number, , status]) => [number, status]));
}

/** A study of a score has the same result as one of a stored model. */
function buildValidation(): JobDetail {
	const analysis = { kind: "model_performance", sites: true, by: "horTh" };
	const study = detailOfStudy(finishedStudy([{ ...analysis, score: "pnodes", outcome: "cens" }]));
	return { ...study, spec: { ...study.spec, analyses: [analysis] } };
}

beforeAll(async () => {
	directory = await mkdtemp(join(tmpdir(), "althing-report-"));
	store = await openStore({ directory, key: new Uint8Array(32) });
	models = new Models({
		store,
		onModel: () => expect.fail("this is a network"),
		header: () => [],
		own: async () => undefined,
		predict: async (_spec, _parameters, features) => features,
		validations: async () => validations,
	});
	const parameters = new Float32Array(parameterCount(modelOf(spec))).fill(1);
	const optimizer = initialOptimizerState({ learningRate: 1, momentum: 0 }, parameters.length);
	const metrics = {
		records: 900,
		auc: 0.8,
		aucLow: 0.75,
		aucHigh: 0.85,
		accuracy: 0.95,
		baselineAccuracy: 0.95,
	};
	for (const round of [0, 1])
		await models.record({
			jobId: JOB,
			name: "deaths",
			federation: "demo",
			backend: "built in",
			spec,
			round,
			stateHash: await store.blobs.put(encodeGlobalState({ parameters, optimizer })),
			resultHash: "ab".repeat(32),
			participants: 3,
			metrics: round === 1 ? metrics : {},
			epsilonSpent: 2,
			delta: 1e-5,
		});
});
beforeEach(() => {
	validations = [];
});
afterAll(async () => {
	await store.close();
	await rm(directory, { recursive: true });
});

it("lists all 52 items, and calls only those reported to which the authors have nothing to add", async () => {
	const listReported = async () =>
		Object.entries(await readChecklist()).flatMap(([number, status]) =>
			status === "Reported" ? [number] : [],
		);
	const checklist = await readChecklist();
	expect(Object.keys(checklist)).toHaveLength(52);
	expect(checklist).toMatchObject({ "17": "Not reported", "23a": "Partly reported", "23b": "Not reported" });
	expect(await listReported()).toEqual(["12b", "12e", "12g"]);
	expect(await readCard()).toMatch(
		/reports no validation at other centers.*in full: Title \(1\);.* Ethics \(17\)/s,
	);

	validations = [buildValidation()];
	expect(await listReported()).toEqual(["12b", "12e", "12g", "23b"]);
});

it("keeps names as text, and draws the effects only for roles that may export the model", async () => {
	const [card, report] = [await readCard(), await readReport()];
	expect(card).toContain("\n\\- \\<script\\>x\\</script\\>\\|\\[a\\](b)");
	expect(card + report).not.toMatch(/(?<!\\)<script|undefined|NaN/);
	expect(report).toContain("What the model depends on");
	expect(await readReport("auditor")).not.toContain("What the model depends on");
});

it("keeps exact validations off a private model's card, and each site's figures off any card", async () => {
	const exact = buildValidation();
	validations = [exact];
	expect(await readReport()).toMatch(
		/Federated validation on gbsg2.*Subgroups.*Bergen.*does not cover the validations/s,
	);
	expect(await readCard()).toContain("they appear only in the training job's report");
	expect(await readCard()).not.toContain("Federated validation on");

	validations = [{ ...exact, promise: { mechanism: "distributed_gaussian", epsilon: 1, delta: 1e-6 } }];
	const card = await readCard();
	expect(card).toMatch(/an additional epsilon 1.*Subgroups.*Spread between sites/s);
	const files = await models.artifacts({ model: JOB, format: "onnx" });
	expect(files.map(({ name }) => name)).toContain("validation-1.svg");
	expect(files.map(({ bytes }) => Buffer.from(bytes).toString()).join()).not.toContain("Bergen");
	expect(versionDescription(card)).toMatch(/## Summary.*## Privacy spent.*## Limitations/s);

	validations = Array(6).fill(exact);
	expect(await readReport()).toContain("Only the 5 newest");
});

it("names each validation by its dataset and noise, and tells only the owner's report of an overlap", async () => {
	const exact = buildValidation();
	const promise = { mechanism: "distributed_gaussian", epsilon: 1, delta: 1e-6 } as const;
	validations = [{ ...exact, id: "7d".repeat(16), promise }, exact, exact];
	const knowing = new JobReports(
		async () => [],
		(name, hasEffects) => models.describe(name, hasEffects),
		async (id, { caller }) => caller.role === "admin" && id.startsWith("7d"),
	);
	const read = async (role: string) => {
		const { sections }: Document = JSON.parse(decode(await knowing.file(job, "json", as(role))));
		return Object.fromEntries(sections.map(({ title, blocks }) => [title, JSON.stringify(blocks)]));
	};

	const report = await read("admin");
	expect(report.Summary).toMatch(
		/on gbsg2, without noise: .*on gbsg2, without noise \(no\. 2\): .*on gbsg2, with noise: [^"]*were also in the training/,
	);
	expect(report.Summary!.match(/some of the records or persons were also/g)).toHaveLength(1);
	expect(report.Results).toMatch(/Table \d+\. [^"]*, in the federated validation on gbsg2, with noise/);
	expect(report.Results).toMatch(/Figure \d+\. [^"]*, in the federated validation on gbsg2, with noise/);
	expect(report.Methods).toMatch(/In validations without noise, .*DeLong.*In validations with noise/);
	expect(report["Privacy spent"]).toMatch(/Training.*without noise.*with noise.*epsilon 1 /);
	expect(report.Limitations).toMatch(/with noise.*were also in the training data/);
	expect(report["Appendix: What the training revealed"]).toContain("not meant for the manuscript");
	const others = Object.values(await read("data_scientist")).join() + (await readCard());
	expect(others).not.toMatch(/were also in the training data|rows or persons that/);
});

it("adds a validation on own records to one report, with a notice, and keeps nothing of it", async () => {
	const write = (format: "html" | "csv") =>
		reports.validationFile(OWN, { source: HOSTILE, format }, as("admin"));
	const html = decode(await write("html"));
	expect(html).toMatch(
		/exact metrics computed from this organization.*AUC 0\.77 .*optimistic.*all 555 rows.*Subgroups/s,
	);
	expect(html).not.toContain("<script");
	// These records overlap the training data.
	expect(html).toContain("reports no validation at other centers");
	expect(decode(await write("csv"))).toMatch(/exact metrics.*measures\.auc\.value,0\.77.*,'=<script>/s);
	expect((await readCard()) + (await readReport())).not.toMatch(/555 rows|Validation on/);
});

it("falls back to the job's general report if its model is gone", async () => {
	const other = { ...job, id: "6c".repeat(16), technique: "federated_learning" };
	expect(decode(await reports.file(other, "html", as("admin")))).toContain("Overview");
});
