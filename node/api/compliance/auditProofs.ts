/** Checkpoints, witnesses and proofs of the audit log. */

import { z } from "zod";
import { alarmReason } from "#src/audit/entryTypes/checkpoints.ts";
import type { CallContext } from "../call.ts";
import type { CheckView } from "./automaticChecks.ts";

const note = z
	.string()
	.describe("The checkpoint as a signed note, in the format of c2sp.org/tlog-checkpoint");
const required = z.int().describe("The number of cosignatures that the federation's policy requires");

export const checkpointView = z.object({ size: z.int(), note, cosignatures: z.int(), required });

const alarmView = z.object({
	reason: alarmReason,
	message: z.string(),
	remedy: z.string(),
	at: z.iso.datetime(),
	known: note,
	shown: note,
	logKeys: z.array(z.string()).describe("The keys that signed the two checkpoints"),
});

export const witnessingView = z.object({
	size: z.int().describe("The number of entries in this node's log"),
	signedSize: z.int(),
	required,
	logs: z.array(
		z.object({
			peer: z.string(),
			organization: z.string(),
			self: z.boolean(),
			member: z.boolean(),
			cosignedSize: z
				.int()
				.describe(
					"The number of entries that this node has cosigned or, for its own log, that a quorum has cosigned",
				),
			alarm: alarmView.optional(),
		}),
	),
});

export const verificationView = z.object({
	holds: z.boolean(),
	size: z.int(),
	checkpoints: z.int().describe("The number of checkpoints that match the entries"),
	flaw: z.object({ code: z.string(), message: z.string() }).optional(),
});

export type CheckpointView = z.infer<typeof checkpointView>;
export type AlarmView = z.infer<typeof alarmView>;
export type WitnessingView = z.infer<typeof witnessingView>;
export type VerificationView = z.infer<typeof verificationView>;

/** A member's organization name or peer ID. Defaults to this node. */
export type MemberChoice = { readonly member?: string | undefined };

export interface AuditProofService {
	checkpoint(params: MemberChoice): Promise<CheckpointView>;
	policy(params: MemberChoice): Promise<{ policy: string }>;
	witnesses(): Promise<WitnessingView>;
	/** Returns the header of an audit bundle. Fetch its entries with {@link leaves}. */
	export(
		params: { from: number; to?: number | undefined; knownSizes: readonly number[] },
		context: Pick<CallContext, "caller">,
	): Promise<{ header: string; to: number; checkpoint: CheckpointView }>;
	leaves(params: { from: number; to: number }): Promise<{ lines: string; next: number }>;
	prove(params: { index: number }): Promise<{ proof: string; checkpoint: CheckpointView }>;
	verify(): Promise<VerificationView>;
	/** Returns how each automatic check stands. */
	checks(): CheckView[];
}
