import { readFileSync } from "node:fs";
import { expect, it } from "vitest";
import { loadCatalogDataset } from "#node/data/catalogRecords.ts";
import { measure } from "#src/analysis/measures.ts";
import { runTrial } from "#src/analysis/trial.ts";
import { resolveJobSpec } from "#src/techniques/training/job/jobSpec.ts";
import { parseJobSpec } from "../techniques/training/job/parseJob.ts";

it("gives one probability a record for a softmax over two classes, as measures take it", async () => {
	const job = parseJobSpec(readFileSync("configs/jobs/breast-cancer.yaml", "utf8"), "job");
	const spec = resolveJobSpec({ ...job, model: { kind: "softmax_regression" } });
	const who = { participants: 1, corruption: 0, minimumSurvivors: 1 };
	const records = await loadCatalogDataset("breast-cancer", "data");
	const { predictions, labels } = await runTrial({ spec, who, trainingRecords: 400, seed: 1 }, records);
	expect(measure({ classes: 2, outputs: predictions, labels }).auc).toBeGreaterThan(0.85);
});
