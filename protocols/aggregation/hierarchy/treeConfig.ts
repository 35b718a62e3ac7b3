/** The configuration and effect types that all roles in a cohort tree share. */
import type { SigningKey } from "#crypto/primitives/identity.ts";
import type { Effects } from "../../contract.ts";
import type { EffectCollector } from "../../effects.ts";
import type { PublicComputations } from "../index.ts";
import type { AssignedCohort, RoundName } from "../sum/treeProtocol.ts";
import type { TreeMessage } from "./messages.ts";

export interface TreeConfig extends RoundName {
	/** The result of {@link assignCohorts}, identical at every member. */
	readonly cohorts: readonly AssignedCohort[];
	readonly self: SigningKey;
	readonly length: number;
	readonly modulusBits: number;
	/** How long the combiner waits for late cohorts, and then for cohorts that have not checked its root. */
	readonly combineTimeoutMs: number;
	/** A cache shared among simulated members. Real nodes omit it. */
	readonly computations?: PublicComputations | undefined;
}

/** `output` is the value of a fully attested root that this member has verified. */
export type TreeEffects = Effects<TreeMessage, never, Uint8Array, never>;
export type TreeCollector = EffectCollector<TreeMessage, never, Uint8Array, never>;
