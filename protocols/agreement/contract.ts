/** What a job's agreement needs from its node, and what it reports. */

import type { PeerId, SigningKey } from "../../crypto/primitives/identity.ts";
import type { Characteristics } from "../../src/jobs/keys/selectionChoice.ts";
import type { Effects, RandomBytes } from "../contract.ts";
import type { EffectCollector } from "../effects.ts";
import type { AgreementMessage, CertifiedStart, JobProposal, JobResponse } from "./messages.ts";
import type { StartDecisionOptions } from "./startDecision.ts";
import type { StartRules } from "./validity.ts";

export type AgreementOutput =
	/** Answer with {@link JobAgreement.respond}. A member that accepts after the start joins late. */
	| { readonly kind: "proposed"; readonly proposal: JobProposal }
	| { readonly kind: "response"; readonly response: JobResponse }
	/** {@link JobAgreement.holds} has a new notice. */
	| { readonly kind: "hold" }
	/** Generation 0 starts the job. Each later generation keeps the participants and adds more. */
	| ({ readonly kind: "started" } & CertifiedStart)
	/** The job has closed without this member. */
	| { readonly kind: "missed" }
	/** Too many members refused, or with `isByNamed` one that the job names. */
	| { readonly kind: "refused"; readonly reason: string; readonly isByNamed?: true }
	| { readonly kind: "aborted"; readonly by: PeerId; readonly reason: string };

export type Collector = EffectCollector<AgreementMessage, never, AgreementOutput, Uint8Array>;
export type Step = Effects<AgreementMessage, never, AgreementOutput>;

export interface JobAgreementOptions extends StartRules {
	readonly self: SigningKey;
	/**
	 * The submitter, if it is outside the electorate because it only receives the job's result. It hears the answers and the
	 * starts, and may abort the job, but it neither answers nor votes.
	 */
	readonly recipient?: PeerId | undefined;
	/** The characteristics declared with an acceptance, for the job's participant selection. */
	readonly characteristics?: Characteristics | undefined;
	/** How long the leader waits for members that have not answered, once enough have accepted. */
	readonly gatherMs: number;
	/** Whether the proposal has expired by this member's clock. The member then neither answers nor votes. */
	readonly hasExpired?: (() => boolean) | undefined;
	/** Names a member in the reason for a job's refusal. Defaults to its peer id. */
	readonly nameOf?: (peer: PeerId) => string;
	/** Whether a member has since left the federation. It is neither awaited nor proposed as a participant. */
	readonly hasLeft?: ((peer: PeerId) => boolean) | undefined;
	/** Whether the job cannot continue without any one participant, so that each may abort it. Defaults to false. */
	readonly needsAll?: boolean | undefined;
	/** Returns the only participants that this member lets the job start with, once there are such. */
	readonly boundTo?: (() => readonly PeerId[] | undefined) | undefined;
	/** Returns the analyses of this member's final hold, if it had one. Unlike the hold, they outlast a restart. */
	readonly declinedAnalyses?: (() => readonly number[] | undefined) | undefined;
	/** How long a leader may take before the next in line proposes the start. */
	readonly leaderTimeoutMs: number;
	/** Whether members may join the job after it has started. Defaults to true. */
	readonly joinable?: boolean;
	/** Identifies the key that provides the job's beacon, or returns undefined if there is none. */
	readonly beaconKey?: StartDecisionOptions["beaconKey"];
	/** Whether the federation is large, so that a whole start travels only on request. Defaults to false. */
	readonly isLarge?: boolean | undefined;
	readonly random: RandomBytes;
	/** This job's journal records, in order. */
	readonly writeAheads: readonly Uint8Array[];
}
