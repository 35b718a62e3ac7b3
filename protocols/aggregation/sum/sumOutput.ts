/** What one round's aggregation reports and stores. */

import type { FastSet } from "#crypto/aggregation/fastSums.ts";
import type { ByteParts } from "#crypto/encoding/byteParts.ts";
import type { PeerId } from "../../contract.ts";
import type { Certificate } from "../../decision/index.ts";
import type { AggregationOutput } from "../configuration/configuration.ts";
import type { SumRecord } from "./sumMessages.ts";
import type { SumValue } from "./sumValue.ts";

/** A member's write-ahead state for one round. */
export interface Written {
	readonly records: readonly SumRecord[];
	/** Secrets stored beside the records, by iteration. */
	readonly held: ReadonlyMap<number, ByteParts>;
}

export type SumOutput =
	/**
	 * The session of an iteration requests this member's vector. Charge the budget, then call
	 * `SecureSum.provideInput`. `fastSet` is set if the session is a fast one.
	 */
	| (Extract<AggregationOutput, { kind: "input_wanted" }> & {
			readonly iteration: number;
			readonly fastSet?: FastSet | undefined;
	  })
	| (Extract<AggregationOutput, { kind: "phase" }> & { readonly iteration: number })
	/** An iteration failed. Its sum is never unmasked, unless a later leader gets it decided. */
	| { readonly kind: "skipped"; readonly iteration: number; readonly reason: string }
	/** The step is decided, which also certifies the previous outcome. `isFast` is set if this member holds it as a fast sum. */
	| {
			readonly kind: "decided";
			readonly value: SumValue;
			readonly certificate: Certificate;
			readonly isFast?: boolean;
	  }
	| (Omit<Extract<AggregationOutput, { kind: "released" }>, "proposer"> & {
			readonly iteration: number;
			/** The member that proposed the sum. */
			readonly proposer: PeerId;
			readonly isFast?: boolean;
			readonly fastSet?: FastSet | undefined;
	  })
	| Extract<AggregationOutput, { kind: "spoiled" | "failed" }>;
