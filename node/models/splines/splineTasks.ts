/** Worker tasks for stored boosted splines: the export, the model card with its explanation, and predictions. */

import { encodeCanonical, toHex } from "#crypto/encoding/cbor.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import { withNames } from "#src/data/features/featureColumns.ts";
import { withGeneralLimits } from "#src/learning/formats/modelCard.ts";
import { explainSplines } from "#src/techniques/boostedSplines/explanation/effects.ts";
import {
	exportSplinesOnnx,
	findOutputTask,
	findSurvivalForm,
} from "#src/techniques/boostedSplines/formats/onnx.ts";
import type { ResolvedSplineJob } from "#src/techniques/boostedSplines/job/splineJob.ts";
import { decodeModel } from "#src/techniques/boostedSplines/model/encoding.ts";
import {
	type BoostedSplinesModel,
	listLearnedBuckets,
	predict,
} from "#src/techniques/boostedSplines/model/model.ts";
import { readModels } from "#src/techniques/boostedSplines/rounds/jobState.ts";
import { figuresOf } from "#src/techniques/trees/explanation/pictures.ts";
import { cardSection } from "#src/techniques/trees/explanation/tables.ts";
import type { ModelArtifact } from "../../api/jobs/models.ts";
import { explanationFiles } from "../explanationFiles.ts";
import { BINARY, cardFiles, hashesOf, qualityFiles } from "../exportedFiles.ts";
import type { ModelDescription } from "../report/description.ts";
import { writeCard } from "../report/sections.ts";
import type { UsedSchema } from "../usage.ts";
import type { ModelAnswer, ModelTask } from "../workerModel.ts";
import { identifySplines } from "./identity.ts";
import { describeComputation, describeStructure, restateFacts } from "./splineCard.ts";

/**
 * Answers with the model that was fitted to all records.
 * @throws AlthingError `model.not_found`, `model.bad_horizon`, `training.bad_state`, `learning.not_finite`
 */
export function performOnSplines({
	spec,
	records,
	state,
	header,
	names,
	question,
}: ModelTask<ResolvedSplineJob>): ModelAnswer {
	const model = decodeModel(readModels(state).final);
	const { description } = spec.data;
	if (question.kind === "predict") {
		const [scores, form] = [predict(model, question.codes), findSurvivalForm(model, description)];
		return form === undefined ? scores : { scores, form };
	}
	if (question.kind === "learnedBuckets") return listLearnedBuckets(model);
	if (question.kind === "fileHashes") return hashesOf([buildModelFile(model, records)]);

	const named = { ...description, features: withNames(description.features, header) };
	const { explanation, captions } = explainSplines(model, named, names);
	if (question.kind === "figures") return figuresOf(explanation.effects, captions);

	const isExported = question.kind === "artifacts";
	const horizons = isExported ? question.horizons : undefined;
	const files = isExported
		? [
				buildModelFile(model, records, horizons),
				...qualityFiles(question.facts),
				...explanationFiles(explanation, captions),
			]
		: [];
	const card = {
		...withGeneralLimits({
			...restateFacts(question.facts, model, description, horizons, names),
			files: hashesOf(files),
		}),
		...summarizeModel(model, state),
		importances: explanation.effects.map(({ axes, importance }) => ({
			columns: axes.map(({ column }) => captions.columns[column]!.name),
			importance,
		})),
	};
	const described: ModelDescription = {
		card,
		structure: ["Structure", describeStructure(model)],
		computation: describeComputation(model),
		fitted: [{ kind: "markdown", lines: cardSection(explanation, captions, isExported) }],
	};
	return isExported ? [...files, ...cardFiles(card, writeCard(described))] : described;
}

function buildModelFile(
	model: BoostedSplinesModel,
	records: UsedSchema,
	horizons?: readonly number[],
): ModelArtifact {
	return {
		name: "model.onnx",
		mediaType: BINARY,
		bytes: exportSplinesOnnx(model, records, horizons),
	};
}

function summarizeModel(model: BoostedSplinesModel, state: Uint8Array) {
	const { columns, curves, tables, trees } = model;
	const structure = {
		kind: "boosted_splines",
		task: findOutputTask(model),
		columns,
		curves: curves.length,
		tables: tables.length,
		trees: trees.length,
	};
	const { hash, parameterCount } = identifySplines(state);
	return {
		model: structure,
		parameterCount,
		hashes: {
			model: toHex(hashFields("althing/boosted-splines-structure/1", encodeCanonical(structure))),
			parameters: toHex(hash),
		},
	};
}
