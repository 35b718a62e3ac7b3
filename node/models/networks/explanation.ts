/** The effects of a network's columns, as figures and as a part of its export. */
import { AlthingError } from "../../../crypto/error.ts";
import type { Figure } from "../../../src/charts/figure.ts";
import type { CategoryName } from "../../../src/data/features/codeNames.ts";
import { withNames } from "../../../src/data/features/featureColumns.ts";
import {
	canExplainCodes,
	networkEffects,
	scoresOf,
	whyUnexplained,
} from "../../../src/techniques/evaluation/networkEffects.ts";
import type { ResolvedJobSpec } from "../../../src/techniques/training/job/jobSpec.ts";
import { clustersOf, keepsOwnLayers } from "../../../src/techniques/training/job/personalizationChoice.ts";
import { modelOf } from "../../../src/techniques/training/plan/plan.ts";
import { typicalInputs } from "../../../src/techniques/training/quality/typicalInputs.ts";
import type { GlobalState } from "../../../src/techniques/training/release/globalState.ts";
import { figuresOf } from "../../../src/techniques/trees/explanation/pictures.ts";
import { cardSection, SECTION_TITLE } from "../../../src/techniques/trees/explanation/tables.ts";
import type { ModelArtifact } from "../../api/jobs/models.ts";
import { explanationFiles } from "../explanationFiles.ts";

const CODES_LEFT_OUT =
	"The effects of single codes are not drawn, because the model is too large. A column of codes may matter more than is shown.";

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
			section: [SECTION_TITLE, "", `The columns' effects are not drawn, because ${found}.`],
			files: [],
		};
	const { explanation, captions } = found;
	return {
		section: [
			...cardSection(explanation, captions, true),
			...(canExplainCodes(modelOf(network.spec), network.spec.data.description) ? [] : ["", CODES_LEFT_OUT]),
		],
		files: explanationFiles(explanation, captions),
	};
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
		const withCodes = canExplainCodes(modelOf(spec), data.description);
		return (
			(await networkEffects(
				named,
				typicalInputs(data.description, state),
				outputs,
				isLinear,
				withCodes,
				names,
			)) ?? "the model's outputs are not finite"
		);
	} catch (error) {
		// A model that this node cannot run can still be exported.
		if (error instanceof AlthingError && error.code.startsWith("learning."))
			return `the node cannot run the model (${error.code})`;
		throw error;
	}
}
