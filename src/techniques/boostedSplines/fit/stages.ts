/** The stages of a fit, in their order. */

import { treeStage } from "./boosting.ts";
import { calibrationStage } from "./calibration.ts";
import { choiceStage } from "./choice.ts";
import { censusStage } from "./smooth/census.ts";
import { smoothStage } from "./smooth/smooth.ts";
import type { Stage } from "./stage.ts";
import type { FitState, StateAt } from "./state.ts";
import { keyStage } from "./survey/keys.ts";
import { rangeStage, sizeStage } from "./survey/samples.ts";

type Running = Exclude<FitState, { stage: "done" }>;

const STAGES: { readonly [Name in Running["stage"]]: Stage<StateAt<Name>> } = {
	size: sizeStage,
	ranges: rangeStage,
	keys: keyStage,
	census: censusStage,
	smooth: smoothStage,
	choice: choiceStage,
	trees: treeStage,
	calibration: calibrationStage,
};

export function findStage(state: Running): Stage<Running> {
	return STAGES[state.stage] as Stage<Running>;
}
