/** The parts of the integration with MLflow that need no server. */
import { expect, it } from "vitest";
import type { JobDetail, RoundView } from "#node/api/jobs/jobs.ts";
import { mlflowConfig } from "#node/config/mlflow.ts";
import { artifactFolder } from "#node/integrations/mlflow/api.ts";
import { Backlog } from "#node/integrations/mlflow/backlog.ts";
import { listCostTags } from "#node/integrations/mlflow/costTags.ts";
import { finalMetricsOf, parametersOf } from "#node/integrations/mlflow/disclosure.ts";
import { versionDescription } from "#node/integrations/mlflow/modelPackage.ts";
import type { CostPart } from "#src/learning/formats/modelCostSchema.ts";

it("backs off for one job up to five minutes, whatever it does meanwhile, and serves the others", () => {
	const backlog = new Backlog();
	for (const seconds of [1, 2, 4, 8, 16, 32, 64, 128, 256, 300, 300]) {
		backlog.failed("a", 0);
		backlog.add("a");
		backlog.add("b");
		expect([backlog.take(0), backlog.take(0)]).toEqual([{ job: "b" }, { waitMs: 1000 * seconds }]);
	}
	backlog.endPauses();
	expect([backlog.take(0), backlog.take(0)]).toEqual([{ job: "a" }, { waitMs: Number.POSITIVE_INFINITY }]);
});

it.each([
	[{}, ["epsilon", "loss", "mean_error"]],
	[{ lossTooNoisy: true }, ["epsilon", "mean_error"]],
	[{ errorCap: 64 }, ["epsilon", "mean_error", "error_cap"]],
	[{ tooNoisy: true }, ["epsilon"]],
])("sends only the final metrics that the node itself shows, given %j", (marks, keys) => {
	const job = { promise: {}, history: [] } as unknown as JobDetail;
	const round = { round: 3, finishedAt: "2026-01-01T00:00:00Z", survivors: ["a", "b"], epsilonSpent: 2 };
	const evaluation = { ...round, evaluationLoss: 0.1, meanError: 12, ...marks } as RoundView;

	expect(finalMetricsOf(job, evaluation).map(({ key }) => key)).toEqual(keys);
});

it("takes settings as parameters, in names and lengths that MLflow accepts, and nothing else", () => {
	const spec = {
		description: "1,204 patients",
		data: { set: "patients", description: { name: "wards" } },
		model: { bins: { count: 4, edges: { "weight (kg)": [70] } }, layout: Array(5000).fill(10) },
		training: { rounds: 3, expectedBatch: 120.4 },
	};
	expect(parametersOf({ spec })).toEqual({
		"data.set": "patients",
		"model.bins.count": "4",
		"model.bins.edges": '{"weight (kg)":[70]}',
		"model.layout": expect.stringMatching(/^.{5997}\.\.\.$/),
		"training.rounds": "3",
	});
});

it("tags a version with the composed cost, or says that it is unknown", () => {
	const tagsWith = (part: CostPart) =>
		listCostTags({
			status: part.gap === undefined ? "known" : "unknown",
			counted: { epsilon: 2, delta: 1e-6, method: "rdp-filter" },
			parts: [{ kind: "training", epsilon: 1.6, delta: 1e-6 }, part],
			notProtected: ["the column names", "the size"],
		});

	expect(tagsWith({ kind: "schema", epsilon: 0.6, delta: 1e-7 })).toEqual({
		epsilon: "2",
		delta: "0.000001",
		privacy_parts:
			"training: epsilon 1.6 at delta 0.000001; measurement of the schema: epsilon 0.6 at delta 1e-7",
		not_protected: "the column names; the size",
	});
	expect(tagsWith({ kind: "schema", gap: "unknown" })).toMatchObject({
		epsilon: "unknown",
		delta: "unknown",
	});
	// Such a model is sent only if the operator has declared its starting model public.
	expect(tagsWith({ kind: "starting_model", gap: "unknown" })).toMatchObject({ epsilon: "2" });
});

it("shortens a card by its longest sections", () => {
	const card = `# Card\n## Data\n${"a column\n".repeat(900)}## Privacy\nepsilon 1\n`;
	expect(versionDescription(card)).toMatch(/^# Card\n## Privacy\nepsilon 1\n\nThe whole card/);
});

it("uploads below the tracking server's artifacts alone", () => {
	expect(artifactFolder({ artifactUri: "mlflow-artifacts:/../%2e%2e/1/run?x#y" })).toBe("1/run");
	for (const artifactUri of [
		"s3://bucket/1",
		"/tmp/1",
		"mlflow-artifacts://other.example/1",
		"mlflow-artifacts:../1",
		"mlflow-artifacts:/..\\1",
	])
		expect(() => artifactFolder({ artifactUri })).toThrow("--serve-artifacts");
});

it("refuses the address of a page, and models without a prefix", () => {
	const url = "https://mlflow.example";
	expect(mlflowConfig.parse({ url })).toMatchObject({ allowPrivate: false, publicModels: [] });
	for (const config of [{ url: `${url}/#/experiments/1` }, { url, modelPrefix: "" }])
		expect(mlflowConfig.safeParse(config).success).toBe(false);
});
