import { expect, it, vi } from "vitest";
import { Evaluations } from "#node/analysis/evaluation/evaluations.ts";
import type { CallContext } from "#node/api/call.ts";
import { catalog } from "#src/data/catalog.ts";

const officer = { caller: { role: "privacy_officer", tokenName: "ada" } } as CallContext;
const auditor = { caller: { role: "auditor", tokenName: "otto" } } as CallContext;
const RELEASED = { testRecords: 411.6, accuracy: 0.8, accuracyInterval: [0.7, 0.9], auc: 0.75 };

// How a model's facts are stored is tested with the models. Here they are the metrics themselves.
vi.mock("#node/models/records.ts", async (original) => ({
	...(await original<object>()),
	factsOf: ({ metrics }: { metrics: object }) => metrics,
	shownMetrics: (metrics: object) => metrics,
}));
vi.mock("#node/models/families.ts", () => ({ findFamily: () => ({}) }));

function node(metrics: object = RELEASED, history?: object) {
	const registered = (name: string) => ({
		...catalog.get(name)!,
		name,
		path: "/records.csv",
		columns: ["arm", "age", "months"],
		...history,
	});
	const data = { set: "simulated-trial", ...registered("simulated-trial") };
	const [append, testMetrics, comparison] = [vi.fn(), vi.fn(), vi.fn()];
	const evaluations = new Evaluations({
		audit: { append },
		models: {
			find: async () => ({
				record: { id: "m-r1", jobId: "m", metrics, createdAt: "2027-02-01T00:00:00Z" },
				spec: { data, privacy: { mechanism: "none" } },
				model: { portable: vi.fn() },
			}),
		},
		datasets: {
			require: registered,
			source: registered,
			streams: { testMetrics, comparison },
			get: (name: string) => history && registered(name),
		},
		budgets: { ledger: { registrationOfJob() {} } },
	} as never);
	return { evaluations, append, testMetrics, comparison };
}

it("logs who has the records read, before they are", async () => {
	const { evaluations, append, testMetrics } = node();
	await evaluations.evaluate({ job: "m-r1", by: "arm" }, officer);
	expect(append.mock.lastCall).toMatchObject([
		{ type: "data.used", actor: "ada", facts: { use: "evaluation" } },
	]);
	expect(append).toHaveBeenCalledBefore(testMetrics);
	expect(testMetrics.mock.lastCall?.[1].by).toEqual({ column: "arm", categories: ["control", "treatment"] });
});

it.each([
	["2027-01-01", "2027-01-01", "2027-01-01", false],
	["2027-01-01", "2027-03-01", "2027-03-01", false],
	["2027-03-01", "2027-03-01", "2027-01-01", true],
	["2027-01-01", "2027-01-01", "2027-03-01", true],
])(
	"warns of a model from February, for a dataset from %s with a delivery from %s in a file from %s: %s",
	async (addedAt, deliveredAt, modifiedAt, isWarned) => {
		const location = { kind: "folder", files: [{ modifiedMs: Date.parse(modifiedAt) }] };
		const history = {
			addedAt,
			splitKey: new Uint8Array(32),
			deliveries: [
				{ addedAt: deliveredAt, location, accounts: [0], publicSizes: { trainingRows: 8, heldOutRows: 2 } },
			],
		};
		const { notes } = await node(RELEASED, history).evaluations.evaluate({ job: "m-r1" }, officer);
		expect(notes).toEqual(isWarned ? [expect.stringContaining("may have seen test records")] : undefined);
	},
);

it("lets a privacy officer compare with a column that the schema ignores", async () => {
	const { evaluations, comparison } = node();
	await evaluations.evaluate({ job: "m-r1", againstColumn: "points" }, officer);
	expect(comparison.mock.lastCall?.[0].question.rival).toEqual({ kind: "column", name: "points" });
});

it.each([
	["evaluation.other_records", { dataset: "spambase" }],
	["query.unknown_column", { by: "sex" }],
])("refuses with %s, and reads nothing", async (code, keys) => {
	const { evaluations, testMetrics } = node();
	await expect(evaluations.evaluate({ job: "m-r1", ...keys }, officer)).rejects.toMatchObject({ code });
	expect(testMetrics).not.toHaveBeenCalled();
});

it.each([{}, { dataset: "simulated-trial", personal: false, by: undefined }])(
	"gives an auditor what the job released for %o, and reads nothing",
	async (keys) => {
		const { evaluations, append, testMetrics } = node();
		expect(await evaluations.evaluate({ job: "m-r1", ...keys }, auditor)).toEqual({
			model: "m-r1",
			dataset: "simulated-trial",
			records: 412,
			released: true,
			measures: { accuracy: { value: 0.8, interval: [0.7, 0.9] } },
		});
		expect([testMetrics.mock.calls, append.mock.calls]).toEqual([[], []]);
	},
);

it.each([
	{ by: "arm" },
	{ by: { column: "age", edges: [61, 62] } },
	{ where: "age = 61" },
	{ against: "own" },
	{ against: "m-r2" },
	{ againstColumn: "age" },
	{ dataset: "spambase" },
	{ personal: true },
])("refuses an auditor %o by name, and reads nothing", async (keys) => {
	const { evaluations, testMetrics, comparison } = node();
	await expect(evaluations.evaluate({ job: "m-r1", ...keys }, auditor)).rejects.toMatchObject({
		code: "rpc.forbidden",
		message: expect.stringContaining(`with \`${Object.keys(keys)[0]}\`,`),
	});
	expect([testMetrics.mock.calls, comparison.mock.calls]).toEqual([[], []]);
});

it.each([{}, { accuracy: 0.8 }, { ...RELEASED, tooNoisy: true }])(
	"does not fall back to the records for an auditor if the job released %o",
	async (metrics) => {
		const { evaluations, testMetrics } = node(metrics);
		await expect(evaluations.evaluate({ job: "m-r1" }, auditor)).rejects.toMatchObject({
			code: "rpc.forbidden",
		});
		expect(testMetrics).not.toHaveBeenCalled();
	},
);
