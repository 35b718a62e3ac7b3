/** Worker tasks for a stored tree model: exports, the model card with its explanation, and predictions. */
import { encodeCanonical, toHex } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import { columnsOf, withNames } from "#src/data/features/featureColumns.ts";
import { type ModelCardFacts, withGeneralLimits } from "#src/learning/formats/modelCard.ts";
import { Captions } from "#src/techniques/trees/explanation/captions.ts";
import { type Explanation, explain } from "#src/techniques/trees/explanation/effects.ts";
import { figuresOf } from "#src/techniques/trees/explanation/pictures.ts";
import { cardSection } from "#src/techniques/trees/explanation/tables.ts";
import { exportTreesOnnx } from "#src/techniques/trees/formats/onnx.ts";
import { exportXgboost } from "#src/techniques/trees/formats/xgboost.ts";
import { findXgboostDisagreement } from "#src/techniques/trees/formats/xgboostLimits.ts";
import type { ResolvedTreeJob } from "#src/techniques/trees/job/treeJob.ts";
import { leavesOf, predict, type TreeModel } from "#src/techniques/trees/model/treeModel.ts";
import { modelIn, summaryIn } from "#src/techniques/trees/state/treeState.ts";
import { treeFormats } from "../../api/jobs/modelFormats.ts";
import type { ModelArtifact, ModelFormat } from "../../api/jobs/models.ts";
import { explanationFiles } from "../explanationFiles.ts";
import { BINARY, cardFiles, hashesOf, qualityFiles, textFile } from "../exportedFiles.ts";
import type { ModelDescription } from "../report/description.ts";
import { writeCard } from "../report/sections.ts";
import type { UsedSchema } from "../usage.ts";
import type { ModelAnswer, ModelTask } from "../workerModel.ts";

/** @throws AlthingError `training.bad_state`, `learning.not_finite`, `model.wrong_format` */
export function performOnTrees(task: ModelTask<ResolvedTreeJob>): ModelAnswer {
	const { spec, records, state, header, names, question } = task;
	const model = modelIn(state, spec);
	if (question.kind === "predict") return predict(model, question.codes);
	// Trees tell only the listed categories apart.
	if (question.kind === "learnedBuckets")
		return columnsOf(spec.data.description.features).map((): number[] => []);
	if (question.kind === "fileHashes") {
		const formats = treeFormats.filter((format) => findDisagreement(model, records, format) === undefined);
		return hashesOf(formats.map((format) => modelFile(model, records, format)));
	}
	const { features, label } = spec.data.description;
	const captions = new Captions(model, { features: withNames(features, header), label }, names);
	const explanation = explain(model);
	if (question.kind === "figures") return figuresOf(explanation.effects, captions);
	const isExported = question.kind === "artifacts";
	const files = isExported
		? [
				modelFile(model, records, question.format),
				...qualityFiles(question.facts),
				...explanationFiles(explanation, captions),
			]
		: [];
	const card = cardOf(state, explanation, captions, { ...question.facts, files: hashesOf(files) });
	const described: ModelDescription = {
		card,
		structure: ["Model", structureText(model)],
		fitted: [{ kind: "markdown", lines: cardSection(explanation, captions, isExported) }],
	};
	return isExported ? [...files, ...cardFiles(card, writeCard(described))] : described;
}

/** A model of version 0.5.0 has no privacy statement, and keeps the files that its federation has signed. */
function findDisagreement(model: TreeModel, records: UsedSchema, format: ModelFormat): string | undefined {
	if (format === "onnx" || records.privacy === undefined) return undefined;
	return findXgboostDisagreement(model, records);
}

function modelFile(model: TreeModel, records: UsedSchema, format: ModelFormat): ModelArtifact {
	const disagreement = findDisagreement(model, records, format);
	if (disagreement !== undefined)
		throw new AlthingError(
			"model.wrong_format",
			`Unlike the node, XGBoost would ${disagreement}. Export this model with --format onnx.`,
			{ format },
		);
	return format === "onnx"
		? { name: "model.onnx", mediaType: BINARY, bytes: exportTreesOnnx(model, records) }
		: textFile("model.xgboost.json", "application/json", exportXgboost(model, records));
}

function cardOf(
	state: Uint8Array,
	{ effects }: Explanation,
	captions: Captions<TreeModel>,
	facts: ModelCardFacts,
) {
	const { kind, task, bins, terms, trees } = captions.model;
	const model = { kind, task, columns: bins.length, terms: terms.length, trees: trees.length };
	const { hash, parameterCount } = summaryIn(state);
	return {
		...withGeneralLimits(facts),
		// The node's configured engine applies only to networks.
		backend: "built in",
		model,
		parameterCount,
		importances: effects.map(({ axes, importance }) => ({
			columns: axes.map(({ column }) => captions.columns[column]!.name),
			importance,
		})),
		hashes: {
			model: toHex(hashFields("althing/tree-structure/1", encodeCanonical(model))),
			parameters: toHex(hash),
		},
	};
}

function structureText({ kind, terms, trees }: TreeModel): string {
	if (kind === "boosted_trees")
		return `boosted trees: ${trees.length} trees, ${trees.flatMap(leavesOf).length} leaves`;
	const pairs = terms.filter(({ axes }) => axes.length > 1).length;
	return `explainable boosting: ${terms.length - pairs} curves, ${pairs} pairs`;
}
