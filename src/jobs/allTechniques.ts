/** Every technique that this version runs: one line each. */
import { evaluations } from "../analysis/evaluation/technique.ts";
import { homomorphicEncryption } from "../homomorphic/technique.ts";
import { secureMpc } from "../mpc/technique.ts";
import { setIntersection } from "../psi/technique.ts";
import { queries } from "../queries/technique.ts";
import { aloneTraining } from "../training/alone/technique.ts";
import { training } from "../training/technique.ts";
import { aloneTrees, trees } from "../trees/technique.ts";
import { verticalLearning } from "../vertical/technique.ts";
import { verticalTrees } from "../vertical/trees/technique.ts";
import type { Technique } from "./technique.ts";

export const ALL_TECHNIQUES: readonly Technique[] = [
	training,
	aloneTraining,
	trees,
	aloneTrees,
	queries,
	evaluations,
	verticalLearning,
	verticalTrees,
	secureMpc,
	setIntersection,
	homomorphicEncryption,
];
