/** The effects of a network's columns, as figures and as a part of its export. */
import { AlthingError } from "#crypto/error.ts";
import type { Figure } from "#src/charts/figure.ts";
import type { CategoryName } from "#src/data/features/codeNames.ts";
import { withNames } from "#src/data/features/featureColumns.ts";
import { escapeMarkdown } from "#src/learning/formats/modelCard.ts";
import { networkEffects, scoresOf, whyUnexplained } from "#src/techniques/evaluation/networkEffects.ts";
import type { ResolvedJobSpec } from "#src/techniques/training/job/jobSpec.ts";
import { clustersOf, keepsOwnLayers } from "#src/techniques/training/job/personalizationChoice.ts";
import { modelOf } from "#src/techniques/training/plan/plan.ts";
import { listDoubtfulCodes, typicalInputs } from "#src/techniques/training/quality/typicalInputs.ts";
import type { GlobalState } from "#src/techniques/training/release/globalState.ts";
import { figuresOf } from "#src/techniques/trees/explanation/pictures.ts";
import { cardSection, SECTION_TITLE } from "#src/techniques/trees/explanation/tables.ts";
import type { ModelArtifact } from "../../api/jobs/models.ts";
import { explanationFiles } from "../explanationFiles.ts";

export interface ExplainedNetwork {
	readonly spec: ResolvedJobSpec;
	readonly state: GlobalState;
	/** Column names for a schema that gives only a count. */
	readonly header: readonly string[];
	readonly names?: readonly CategoryName[] | undefined;
	readonly logits: (features: Float32Array) => Promise<Float32Array>;
}

export async function networkFigures(network: ExplainedNetwork): Promise<Figure[]> {
	const found = await explained(network);
	return typeof found === "string" ? [] : figuresOf(found.explanation.effects, found.captions);
}

/** Returns the card's section as lines of Markdown, and the files that it refers to. */
export async function exportedExplanation(
	network: ExplainedNetwork,
): Promise<{ section: string[]; files: ModelArtifact[] }> {
	const found = await explained(network);
	if (typeof found === "string")
		return {
			section: [SECTION_TITLE, "", `The effects of the columns are not plotted, because ${found}.`],
			files: [],
		};
	const { explanation, captions } = found;
	return {
		section: [...cardSection(explanation, captions, true), ...describeDoubtfulCodes(network)],
		files: explanationFiles(explanation, captions),
	};
}

function describeDoubtfulCodes({ spec, state }: ExplainedNetwork): string[] {
	const columns = listDoubtfulCodes(spec.data.description, state);
	if (columns.length === 0) return [];
	const note = `In ${columns.join(", ")}, the model also has effects for hashed values whose counts cannot be distinguished from noise. These effects are not plotted, because the values might not occur in any record. A column with many rare values may therefore be more important than it appears here.`;
	return ["", escapeMarkdown(note)];
}

/** Returns the effects, or why there are none. */
async function explained({ spec, state, header, names, logits }: ExplainedNetwork) {
	const { data, personalization } = spec;
	if (keepsOwnLayers(personalization) || clustersOf(personalization) > 1)
		return "each organization uses its own version of the model";
	const obstacle = whyUnexplained(modelOf(spec), data.description);
	if (obstacle !== undefined) return obstacle;

	const named = { ...data.description, features: withNames(data.description.features, header) };
	try {
		const outputs = async (features: Float32Array) =>
			scoresOf(modelOf(spec), data.description, await logits(features));
		const isLinear = modelOf(spec).layers.length === 1;
		return (
			(await networkEffects(named, typicalInputs(data.description, state), outputs, isLinear, names)) ??
			"the model's outputs are not finite"
		);
	} catch (error) {
		// A model that this node cannot run can still be exported.
		if (error instanceof AlthingError && error.code.startsWith("learning."))
			return `the node cannot run the model (${error.code})`;
		throw error;
	}
}
