import type { SigningKey } from "../../../crypto/primitives/identity.ts";
import type { Effects } from "../../contract.ts";
import type { EffectCollector } from "../../effects.ts";
import type { PublicComputations } from "../index.ts";
import type { AssignedCohort } from "./cohortAssignment.ts";
import type { TreeMessage } from "./messages.ts";
import type { RoundName } from "./statements.ts";

export interface TreeConfig extends RoundName {
	/** From {@link assignCohorts}; the same at everybody. */
	readonly cohorts: readonly AssignedCohort[];
	readonly self: SigningKey;
	readonly length: number;
	readonly modulusBits: number;
	/** How long the combiner waits for cohorts that are late, then for cohorts that do not check its root. */
	readonly combineTimeoutMs: number;
	/** What a simulation of many members shares among them; a node has none. */
	readonly computations?: PublicComputations | undefined;
}

/** `output` names a root that all it includes have checked, this member among them. */
export type TreeEffects = Effects<TreeMessage, never, Uint8Array, never>;
export type TreeCollector = EffectCollector<TreeMessage, never, Uint8Array, never>;
