/** The checks of every scenario. See README.md. */
import type { Check } from "../scenarios/history.ts";
import { agreement } from "./agreement.ts";
import { conduct } from "./conduct.ts";
import { explanation } from "./explanation.ts";
import { privacy } from "./privacy.ts";
import { progress } from "./progress.ts";

/** The order matters: explanation applies remedies, and agreement repairs every fault that is left. */
export const CHECKS: readonly Check[] = [progress, explanation, agreement, privacy, conduct];
