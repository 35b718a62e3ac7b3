/** The operator's `althing federation` commands: checks each, writes its audit entry, and builds its answer. */
import { encodeCanonical, toHex } from "../../crypto/encoding/cbor.ts";
import { AlthingError } from "../../crypto/error.ts";
import { quorum } from "../../protocols/decision/index.ts";
import {
	approvalsNeededFor,
	type Charter,
	type CharterChain,
	charterHashText,
	corruptionOf,
	electorateOf,
	isWithoutRecords,
	type Membership,
	protectionOf,
} from "../../protocols/federation/index.ts";
import { withLink } from "../../src/audit/memberNames.ts";
import { actorOf, type CallContext } from "../api/call.ts";
import type { JsonObject } from "../api/common.ts";
import type {
	AmendmentDraft,
	AmendmentPreview,
	CharterFile,
	CreateParams,
	FederationService,
	FederationSignature,
	FederationView,
	InviteParams,
	IssuedInvitation,
	JoinOutcome,
	JoinParams,
	PendingRequest as PendingView,
	ProposedAmendment,
	RulesFile,
} from "../api/federation/membership.ts";
import { amendmentProposed, reviewFacts } from "./auditEntries.ts";
import { requireSameCharter, requireShownVersion } from "./confirmation.ts";
import { contactAddresses, requireContact } from "./contactAddresses.ts";
import type { Federation, FederationOptions } from "./federation.ts";
import type { Input, MembershipDriver } from "./membershipDriver.ts";
import { findRequest } from "./pendingView.ts";
import { peerNamed } from "./roster.ts";
import { draftedRules, requireChange, requireCurrent, requireWorkable } from "./rules/draft.ts";
import { draftMarks } from "./rules/marking.ts";
import { reviewAmendment } from "./rules/review.ts";
import { amendedRules, rulesFileOf } from "./rules/rulesFile.ts";

interface CommandOptions extends Pick<FederationOptions, "self" | "store" | "autoApproveJobs" | "nowMs"> {
	/** Returns the federation's threshold signature on a charter version, if it exists yet. */
	readonly signatureOf: (version: number) => Promise<FederationSignature | undefined>;
	/** Returns how many members a round with default settings needs under this charter. */
	readonly countNeededForRounds: (charter: Charter) => number;
}

type Answered = Parameters<FederationService["reject"]>[0];

export class FederationCommands implements FederationService {
	readonly #federation: Federation;
	readonly #options: CommandOptions;

	constructor(federation: Federation, options: CommandOptions) {
		this.#federation = federation;
		this.#options = options;
	}

	async create(params: CreateParams): Promise<FederationView> {
		await this.#federation.found(params);
		return this.show();
	}

	async invite(params: InviteParams, context?: CallContext): Promise<IssuedInvitation> {
		const { machine } = this.#requireMember();
		const { network } = this.#federation;
		const addresses = contactAddresses(
			this.#options.self.peer,
			network?.addresses() ?? [],
			network?.relays.addresses() ?? [],
		);
		const invitation = {
			organization: params.organization,
			expiresInMs: params.expiresInHours * 3_600_000,
			addresses: requireContact(addresses),
		};
		const issued = machine.invite(invitation, this.#options.nowMs());
		const amendment = params.withoutRecords
			? await this.#proposeMark(params.organization, context)
			: undefined;
		await this.#federation.addInvitation(issued);
		return { ticket: issued.text, expiresAt: issued.ticket.expiresAt, ...(amendment && { amendment }) };
	}

	/**
	 * Returns the id of the request that marks an organization as holding no records, or undefined if it is marked.
	 * @throws AlthingError `federation.rules_changed`, or as {@link proposeRules}
	 */
	async #proposeMark(organization: string, context?: CallContext): Promise<string | undefined> {
		const { machine } = this.#requireMember();
		const { rules } = (machine.chain as CharterChain).head;
		if (rules.membersWithoutRecords?.includes(organization)) return undefined;

		// A request holds all rules, so a second one would replace or outdate the one that this organization has approved.
		for (const { requestId, request, approvals } of machine.pending()) {
			if (request.change.kind !== "rules" || !approvals.includes(this.#options.self.peer)) continue;
			if (request.change.rules.membersWithoutRecords?.includes(organization)) return requestId;
			throw new AlthingError(
				"federation.rules_changed",
				`No invitation was issued, because amendment ${requestId.slice(0, 12)} is still pending, and marking ${organization} as holding no data would replace that amendment. Invite the organization again once the amendment is in force.`,
			);
		}
		const marked = amendedRules(rules, draftMarks(rules, [organization]));
		return (await this.proposeRules(marked, context)).requestId;
	}

	async join(params: JoinParams): Promise<JoinOutcome> {
		const { ticket, declaration, waitSeconds = 0 } = params;
		const earlier = this.#federation.candidacy;
		const isRepeated = earlier?.ticket === ticket && Object.keys(declaration).length === 0;
		const isKept = isRepeated && !earlier.isReplaceable;
		if (isKept && params.holdJobs === true) await this.#federation.confirmation.recordHold(true);
		const requestId = isKept
			? (this.#federation.protocol?.machine.joining ?? "")
			: await this.#federation.requestJoin(params);
		if (waitSeconds === 0) return { requestId };
		await this.#federation.candidacy?.requireDelivery(waitSeconds * 1000);
		return { requestId, standing: this.#federation.chain === undefined ? "candidate" : "member" };
	}

	async confirm(
		params: { charterHash: string; shownVersion?: number | undefined },
		context?: CallContext,
	): Promise<FederationView> {
		this.#requireMember();
		const { self, store } = this.#options;
		const chain = this.#requireChain();
		requireShownVersion(chain, params.shownVersion);
		const charter = requireSameCharter(chain, self.peer, params.charterHash);

		const facts = { version: charter.version, charterHash: charterHashText(charter) };
		await store.audit.append({ type: "charter.confirmed", actor: actorOf(context?.caller), facts });
		await this.#federation.confirmation.record(true);
		return this.show();
	}

	async pending(): Promise<PendingView[]> {
		this.#requireMember();
		return this.#federation.pending();
	}

	async approve(params: { requestId: string }, context?: CallContext): Promise<PendingView> {
		return this.#judge(params, true, context);
	}

	async reject(params: Answered, context?: CallContext): Promise<PendingView> {
		return this.#judge(params, false, context);
	}

	async show(): Promise<FederationView> {
		const { chain, candidacy, network, isMember, unconfirmed } = this.#federation;
		const upgrades = this.#federation.listUpgrades();
		if (chain === undefined) {
			if (candidacy !== undefined) throw candidacy.error("federation.none");
			throw new AlthingError(
				"federation.none",
				"this node belongs to no federation. Create one with `althing federation create`, or ask to join one with `althing federation join`",
			);
		}

		const { head } = chain;
		const electorate = electorateOf(head);
		const q = quorum(electorate);
		const connected = new Set(
			(network?.peers() ?? []).filter((peer) => peer.connected).map((peer) => peer.peer),
		);
		const self = this.#options.self.peer;
		const signature = await this.#options.signatureOf(head.version);
		return {
			id: chain.federationId,
			name: head.federation,
			charterVersion: head.version,
			charterHash: charterHashText(head),
			standing: isMember ? "member" : "former",
			members: head.members.map(({ peer, organization }) => ({
				peer,
				organization,
				connected: peer === self || connected.has(peer),
				self: peer === self,
				...(isWithoutRecords(head, peer) && { withoutRecords: true as const }),
			})),
			corruption: corruptionOf(head),
			quorum: q,
			mayBeDown: head.members.length - q,
			neededForRounds: this.#options.countNeededForRounds(head),
			protection: protectionOf(head),
			...(unconfirmed && { unconfirmed }),
			...(upgrades.length > 0 && { upgrades }),
			pending: this.#federation.pending(),
			rules: head.rules as unknown as JsonObject,
			...(signature === undefined ? {} : { signature }),
		};
	}

	/** A version of the charter as the federation signed it. @throws AlthingError `federation.none`, `federation.version_not_found` */
	async charter({ version }: { version?: number | undefined }): Promise<CharterFile> {
		const chain = this.#requireChain();
		const charter = version === undefined ? chain.head : chain.at(version);
		if (charter === undefined) {
			const message = `the charter has no version ${version}: the newest is ${chain.head.version}`;
			throw new AlthingError("federation.version_not_found", message, { version });
		}
		const signature = await this.#options.signatureOf(charter.version);
		return {
			version: charter.version,
			charter: toHex(encodeCanonical(charter as never)),
			...(signature === undefined ? {} : { signature }),
		};
	}

	async leave(): Promise<{ requestId: string }> {
		const { machine } = this.#requireMember();
		return this.#change((nowMs) => machine.leave(nowMs));
	}

	async expel(params: { peer: string; reason: string }): Promise<{ requestId: string }> {
		const roster = (await this.show()).members.map(withLink);
		const { machine } = this.#requireMember();
		const peer = peerNamed(roster, params.peer) ?? params.peer;
		return this.#change((nowMs) => machine.expel(peer, params.reason, nowMs));
	}

	async rules(): Promise<RulesFile> {
		const { head } = this.#requireChain();
		return { charterVersion: head.version, file: rulesFileOf(head) };
	}

	async preview(draft: AmendmentDraft): Promise<AmendmentPreview> {
		return this.#previewOf(draftedRules(this.#requireChain(), draft));
	}

	async amend(draft: AmendmentDraft, context?: CallContext): Promise<ProposedAmendment> {
		const rules = draftedRules(this.#requireChain(), draft);
		requireChange(this.#previewOf(rules));
		return this.proposeRules(rules, context);
	}

	/**
	 * Asks the other members to replace the charter's rules, and approves the request.
	 * @throws AlthingError `federation.not_member`, `federation.rules_changed`, `federation.unworkable_rules`
	 */
	async proposeRules(rules: Charter["rules"], context?: CallContext): Promise<ProposedAmendment> {
		const { machine } = this.#requireMember();
		const preview = this.#previewOf(rules);
		// The machine adopts a version before this node has stored it.
		requireCurrent(machine.chain as CharterChain, preview.charterVersion);
		requireWorkable(preview);

		let entered: Promise<unknown> | undefined;
		const { requestId } = this.#change(
			(nowMs) => machine.changeRules(rules, nowMs),
			(id) => {
				entered = this.#options.store.audit.append(amendmentProposed(id, preview, actorOf(context?.caller)));
			},
		);
		await entered;
		return { requestId, ...preview };
	}

	async #judge(
		{ requestId, reason }: Answered,
		approve: boolean,
		context?: CallContext,
	): Promise<PendingView> {
		const protocol = this.#requireMember();
		const { machine } = protocol;
		const found = findRequest(
			this.#federation.pending(),
			this.#requireChain(),
			machine.storedRequests,
			requestId,
		);
		const change = machine.pending().find((one) => one.requestId === found.requestId)?.request.change;
		if (approve && change?.kind === "succeed") this.#requireReturnable(machine);
		if (approve) requireWorkable(found.review);
		else if (found.approvals.includes(this.#options.self.peer))
			throw new AlthingError(
				"federation.already_approved",
				"This organization has already approved the request, and an approval cannot be withdrawn. Ask the other members to reject it.",
			);
		const { requestId: id, subject, review } = found;
		const kind = found.replaces === undefined ? found.kind : "succession";

		// Log the answer before the verdict is persisted and sent. The verdict itself has no field for the
		// reason.
		const entered = this.#options.store.audit.append({
			type: "charter.answered",
			actor: actorOf(context?.caller),
			facts: { request: id, kind, subject, approves: approve, reason, ...(review && reviewFacts(review)) },
		});
		protocol.step((nowMs) => (approve ? machine.approve(id, nowMs) : machine.reject(id, nowMs)));
		const waiting = this.#federation.pending().find((known) => known.requestId === id);
		await entered;
		if (waiting !== undefined) return waiting;

		// This verdict made the request take effect.
		const joined = (peers: readonly string[]) => [...new Set([...peers, this.#options.self.peer])];
		return approve
			? { ...found, approvals: joined(found.approvals) }
			: { ...found, rejections: joined(found.rejections) };
	}

	/**
	 * Runs a command that requests a change, and returns the id of the new request.
	 * @param onMade called before the request is persisted and sent
	 */
	#change(command: Input, onMade?: (requestId: string) => void): { requestId: string } {
		const protocol = this.#requireMember();
		const pendingIds = () => protocol.machine.pending().map(({ requestId }) => requestId);
		const before = new Set(pendingIds());
		let requestId = "";
		protocol.attempt((nowMs) => {
			const step = command(nowMs);
			requestId = pendingIds().find((id) => !before.has(id)) ?? "";
			onMade?.(requestId);
			return step;
		});
		return { requestId };
	}

	/** @throws AlthingError `federation.undecided_version` */
	#requireReturnable({ chain, hasFinalized, isBound }: Membership): void {
		const { head, electorate } = chain as CharterChain;

		if (isBound)
			throw new AlthingError(
				"federation.undecided_version",
				"This node has already approved the return of a restored member. The return completes once the other members are connected.",
			);
		if (hasFinalized && quorum(electorate) === electorate.members.length)
			throw new AlthingError(
				"federation.undecided_version",
				`This node has signed charter version ${head.version + 1}, and only the lost node knew whether that version was decided. Signing a different version instead could fork the charter. If this persists, stop the node, run \`althing federation abandon\`, then start the node and create a new federation.`,
			);
	}

	#previewOf(rules: Charter["rules"]): AmendmentPreview {
		const chain = this.#requireChain();
		const review = reviewAmendment(chain.head, rules, this.#options.autoApproveJobs);
		const approvalsNeeded = approvalsNeededFor(chain, { change: { kind: "rules", rules } });
		return { ...review, charterVersion: chain.head.version, approvalsNeeded };
	}

	#requireChain(): CharterChain {
		const { chain } = this.#federation;
		if (chain === undefined) throw new AlthingError("federation.none", "this node belongs to no federation");
		return chain;
	}

	#requireMember(): MembershipDriver {
		this.#requireChain();
		const { isMember, protocol } = this.#federation;
		if (!isMember || protocol === undefined) {
			throw new AlthingError("federation.not_member", "this node is no longer a member of its federation");
		}
		return protocol;
	}
}
