/** Every technique that this version runs: one line each. */

import type { Technique } from "../jobs/technique.ts";
import { evaluations } from "../techniques/evaluation/technique.ts";
import { homomorphicEncryption } from "../techniques/homomorphic/technique.ts";
import { secureMpc } from "../techniques/mpc/technique.ts";
import { setIntersection } from "../techniques/psi/technique.ts";
import { queries } from "../techniques/queries/technique.ts";
import { centralTraining } from "../techniques/training/central/technique.ts";
import { training } from "../techniques/training/technique.ts";
import { centralTrees, trees } from "../techniques/trees/technique.ts";
import { verticalLearning } from "../techniques/vertical/technique.ts";
import { verticalTrees } from "../techniques/vertical/trees/technique.ts";

export const ALL_TECHNIQUES: readonly Technique[] = [
	training,
	centralTraining,
	trees,
	centralTrees,
	queries,
	evaluations,
	verticalLearning,
	verticalTrees,
	secureMpc,
	setIntersection,
	homomorphicEncryption,
];
