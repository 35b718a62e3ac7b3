/** The federation, its charter, and requests to change either. */

import { z } from "zod";
import type { CallContext } from "../call.ts";
import type { JsonObject } from "../common.ts";
import { count, jsonObject, peerId, time } from "../common.ts";

const hex = (bytes: number) => z.string().regex(new RegExp(`^[0-9a-f]{${2 * bytes}}$`));

/** A statement signed by the federation. The signature is standard Ed25519, so anyone can verify it. */
export const federationSignature = z.object({
	/** The exact text that was signed, as UTF-8. */
	statement: z.string(),
	/** 64 bytes, hex. */
	signature: hex(64),
	/** 32 bytes, hex. */
	publicKey: hex(32),
});

export const ruleChange = z.object({
	/** The rule's dotted path in a rules file. */
	key: z.string(),
	before: z.string(),
	after: z.string(),
	/** The risk that the change introduces. Present only if the change weakens privacy or security. */
	risk: z.string().optional(),
});

/** How an amendment differs from the rules in force. */
const amendmentReview = z.object({
	differences: z.array(ruleChange),
	warnings: z.array(z.string()),
	/** Why the rules cannot work. Such an amendment cannot be proposed or approved. */
	refusal: z.string().optional(),
});

export const amendmentDraft = z.strictObject({
	rules: z
		.union([jsonObject, z.string().max(65_536)])
		.describe("A rules file, as a mapping or YAML text. An omitted rule keeps its value."),
	basedOnVersion: z
		.int()
		.min(1)
		.optional()
		.describe("The call is refused if the rules have changed since this charter version."),
});

export const amendmentPreview = amendmentReview.extend({
	/** The version that the differences refer to. */
	charterVersion: count,
	/**
	 * The number of approvals needed, including the proposer's. It is the quorum, or all members if the
	 * amendment adds a current member to `membersWithoutRecords` or removes one from it.
	 */
	approvalsNeeded: count,
});

export const proposedAmendment = amendmentPreview.extend({ requestId: z.string() });

/** The rules in force, as YAML. */
export const rulesFile = z.object({ charterVersion: count, file: z.string() });

export const pendingRequest = z.object({
	requestId: z.string(),
	kind: z.enum(["join", "leave", "expel", "amend"]),
	/** The peer the request is about. */
	subject: peerId,
	/** The member that made the request or issued the invitation. */
	sponsor: peerId.optional(),
	/** Set if the peer was restored from this member's backup, and asks to take its place. `kind` is then `join`. */
	replaces: peerId.optional(),
	/** The name of the member that would leave or be expelled. `organization` names only a newcomer. */
	memberName: z.string().optional(),
	/** The reason for an expulsion. */
	reason: z.string().optional(),
	organization: z.string().optional(),
	requestedAt: time,
	expiresAt: time.optional(),
	approvals: z.array(peerId),
	rejections: z.array(peerId),
	/** Approvals needed for the next charter version: usually the quorum. */
	approvalsNeeded: count,
	/**
	 * Set if the change is already in force, but this node will not reshare the threshold key until this
	 * organization approves. The approval counts then refer to this node only.
	 */
	awaitedByKey: z.literal(true).optional(),
	declaration: jsonObject.optional(),
	/** For an amendment, the rules that would change. */
	changes: z.array(z.string()).optional(),
	review: amendmentReview.optional(),
});

export const federationView = z.object({
	id: z.string(),
	name: z.string(),
	charterVersion: count,
	charterHash: z.string(),
	/** This node's membership status. A candidate is waiting for approval. */
	standing: z.enum(["member", "candidate", "former"]),
	members: z.array(
		z.object({
			peer: peerId,
			organization: z.string(),
			connected: z.boolean(),
			self: z.boolean(),
			/** Set if the rule `membersWithoutRecords` lists the member. Jobs then neither ask for its records nor count it. */
			withoutRecords: z.literal(true).optional(),
		}),
	),
	/** Assumed number f of corrupt members. */
	corruption: count,
	/** q = floor((n + f) / 2) + 1. */
	quorum: count,
	/** The number of members that can be offline while the rest still form a quorum: n - q. */
	mayBeDown: count,
	/** The number of members with records that a round needs in a job with default settings. It can exceed the quorum. */
	neededForRounds: count,
	/** One sentence on the faults that the federation tolerates, and how to tolerate more. */
	protection: z.string(),
	/** A warning, until the operator of a new member has confirmed the charter. `protection` depends on that. */
	unconfirmed: z.string().optional(),
	/** Says which nodes must upgrade, because their protocol versions differ. Absent if none must. */
	upgrades: z.array(z.string()).optional(),

	pending: z.array(pendingRequest),
	/** The charter's rules as agreed: minimum cohort, aggregation threshold, privacy floor, techniques. */
	rules: jsonObject,
	/** The signature on the latest charter version, once enough members have signed. */
	signature: federationSignature.optional(),
});

/** A version of the charter, for others to verify. */
export const charterFile = z.object({
	version: count,
	/** Canonical CBOR in hex. The members agreed on its SHA-256. */
	charter: z.string(),
	signature: federationSignature.optional(),
});

export const joinOutcome = z.object({
	requestId: z.string(),
	/** This node's membership status, if the call waited for a member's answer. A candidate is waiting for approval. */
	standing: z.enum(["candidate", "member"]).optional(),
});

export interface JoinParams {
	readonly ticket: string;
	readonly declaration: JsonObject;
	/** How long to wait for a member to receive the request. By default the call does not wait. */
	readonly waitSeconds?: number | undefined;
	/** Whether every job waits for a person until the charter is confirmed. Off by default. */
	readonly holdJobs?: boolean | undefined;
}

export interface CreateParams {
	readonly name: string;
	readonly rules: JsonObject;
	/** Whether the rules mark this organization as holding no records. */
	readonly withoutRecords?: boolean | undefined;
}

export interface InviteParams {
	readonly organization: string;
	readonly expiresInHours: number;
	/** Whether to propose the amendment that marks the organization as holding no records, unless it is marked. */
	readonly withoutRecords?: boolean | undefined;
}

export interface IssuedInvitation {
	readonly ticket: string;
	readonly expiresAt: string;
	/** The id of the request that marks the organization, if it is not marked yet. */
	readonly amendment?: string | undefined;
}

export type JoinOutcome = z.infer<typeof joinOutcome>;
export type RuleChange = z.infer<typeof ruleChange>;
export type AmendmentReview = z.infer<typeof amendmentReview>;
export type AmendmentDraft = z.infer<typeof amendmentDraft>;
export type AmendmentPreview = z.infer<typeof amendmentPreview>;
export type ProposedAmendment = z.infer<typeof proposedAmendment>;
export type RulesFile = z.infer<typeof rulesFile>;
/** A proposed change to the federation that awaits the members' votes. */
export type PendingRequest = z.infer<typeof pendingRequest>;
/** The federation's members, rules and fault tolerance, as `federation.show` returns them. */
export type FederationView = z.infer<typeof federationView>;
/** A version of the charter, for others to verify. */
export type CharterFile = z.infer<typeof charterFile>;
/** A statement signed by the federation. The signature is standard Ed25519, so anyone can verify it. */
export type FederationSignature = z.infer<typeof federationSignature>;

/** Founds or joins a federation, and changes its members and rules. */
export interface FederationService {
	/** The federation protocol validates `rules` and fills in defaults. */
	create(params: CreateParams, context: CallContext): Promise<FederationView>;
	/** Returns a single-use ticket that is valid until `expiresAt`. */
	invite(params: InviteParams, context: CallContext): Promise<IssuedInvitation>;
	/**
	 * Requests admission. Membership begins with the first charter version that lists this node. A request replaces
	 * one that was refused or that no member received.
	 * @throws AlthingError `federation.unreachable` or `federation.refused`, only with `waitSeconds`
	 */
	join(params: JoinParams, context: CallContext): Promise<JoinOutcome>;
	/** Compares the charter with the hash that another member reported. Throws `federation.charter_mismatch`. */
	confirm(
		params: { charterHash: string; shownVersion?: number | undefined },
		context: CallContext,
	): Promise<FederationView>;
	pending(context: CallContext): Promise<PendingRequest[]>;
	approve(params: { requestId: string }, context: CallContext): Promise<PendingRequest>;
	reject(
		params: { requestId: string; reason?: string | undefined },
		context: CallContext,
	): Promise<PendingRequest>;
	/** Throws `federation.none` when this node belongs to no federation. */
	show(context: CallContext): Promise<FederationView>;
	/**
	 * Returns a signed charter version, by default the latest. Throws `federation.none`,
	 * `federation.version_not_found`.
	 */
	charter(params: { version?: number | undefined }, context: CallContext): Promise<CharterFile>;
	rules(context: CallContext): Promise<RulesFile>;
	/** Compares a draft with the rules in force. Throws `federation.bad_rules`, `federation.rules_changed`. */
	preview(params: AmendmentDraft, context: CallContext): Promise<AmendmentPreview>;
	/** Throws like `preview`, and `federation.no_change`, `federation.unworkable_rules`. */
	amend(params: AmendmentDraft, context: CallContext): Promise<ProposedAmendment>;
	leave(context: CallContext): Promise<{ requestId: string }>;
	expel(params: { peer: string; reason: string }, context: CallContext): Promise<{ requestId: string }>;
}
