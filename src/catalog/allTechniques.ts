/** The catalog of techniques. To add one, export it here. Everything else finds it through techniques.ts. */

import { withGossip } from "../techniques/training/gossip/technique.ts";
import { training as trainingOnSums } from "../techniques/training/technique.ts";
import { withMpcRounds } from "../techniques/training/underMpc/technique.ts";

export const training = withMpcRounds(withGossip(trainingOnSums));

export { boostedSplines, localSplines } from "../techniques/boostedSplines/technique.ts";
export { evaluations } from "../techniques/evaluation/technique.ts";
export { homomorphicEncryption } from "../techniques/homomorphic/technique.ts";
export { secureMpc } from "../techniques/mpc/technique.ts";
export { setIntersection } from "../techniques/psi/technique.ts";
export { queries } from "../techniques/queries/technique.ts";
export { studies } from "../techniques/study/technique.ts";
export { centralTraining } from "../techniques/training/central/technique.ts";
export { centralTrees, trees } from "../techniques/trees/technique.ts";
export { verticalLearning } from "../techniques/vertical/technique.ts";
export { verticalTrees } from "../techniques/vertical/trees/technique.ts";
