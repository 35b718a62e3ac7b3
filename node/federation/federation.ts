/**
 * Runs this node's membership in its federation: the charter chain, the membership protocol and the network.
 * The network exists only within a federation, because the federation id is part of every handshake.
 */

import { decodeCanonical, encodeCanonical, toHex } from "../../crypto/encoding/cbor.ts";
import { AlthingError } from "../../crypto/error.ts";
import type { PeerId, SigningKey } from "../../crypto/primitives/identity.ts";
import { randomBytes } from "../../crypto/primitives/random.ts";
import { quorum } from "../../protocols/decision/index.ts";
import {
	type Charter,
	CharterChain,
	charterHashText,
	corruptionOf,
	type Declaration,
	declarationSchema,
	electorateOf,
	encodeFederationMessage,
	type FederationMessage,
	type FederationOutput,
	Membership,
	memberOf,
	parseTicket,
	protectionOf,
	requestIdOf,
	requireUsable,
	type Ticket,
} from "../../protocols/federation/index.ts";
import type { AppliedRequest } from "../../protocols/threshold/index.ts";
import { withLink } from "../../src/audit/memberNames.ts";
import { actorOf, type CallContext } from "../api/call.ts";
import type { JsonObject } from "../api/common.ts";
import type {
	AmendmentDraft,
	AmendmentPreview,
	CharterFile,
	FederationService,
	FederationSignature,
	FederationView,
	JoinOutcome,
	JoinParams,
	PendingRequest as PendingView,
	ProposedAmendment,
	RulesFile,
} from "../api/federation/membership.ts";
import { defineRecordKind } from "../api/restoreRules.ts";
import type { Logger } from "../logging/logger.ts";
import { MachineDriver } from "../machineDriver.ts";
import {
	createLibp2pNetwork,
	type Libp2pNetwork,
	type NetworkOptions,
	requireListenable,
} from "../network/libp2p/index.ts";
import { messageIn, packetOf } from "../network/longMessages.ts";
import type { Store } from "../store/index.ts";
import { amendmentProposed, charterChanged, reviewFacts } from "./auditEntries.ts";
import { Candidacy } from "./candidacy.ts";
import { HOW_TO_CONFIRM, needsConfirmation, requireSameCharter, UNCONFIRMED } from "./confirmation.ts";
import { contactAddresses, relaysOf, requireContact } from "./contactAddresses.ts";
import { MembershipView } from "./membershipView.ts";
import { MessageReader } from "./messageReader.ts";
import { findRequest, pendingView } from "./pendingView.ts";
import { namesIn, peerNamed } from "./roster.ts";
import { draftedRules, requireChange, requireCurrent, requireWorkable } from "./rules/draft.ts";
import { requireUpgradedMembers, unreadableRuleText } from "./rules/enlargement.ts";
import { reviewAmendment } from "./rules/review.ts";
import { foundingRules, rulesFileOf } from "./rules/rulesFile.ts";
import { charterWithHash, LINKS, storedChain } from "./storedChain.ts";

/** Journal kinds. */
const WRITE_AHEAD_KIND = defineRecordKind("federation", "discard");
const TICKETS = defineRecordKind("ticket", "discard");
/** Whether the charter is confirmed. The last record counts, and a node without one needs no confirmation. */
const CONFIRMED = defineRecordKind("charter-confirmed", "discard");
/** Whether jobs wait for that confirmation, as the last request to join asked. */
const HOLDS_JOBS = defineRecordKind("charter-holds-jobs", "discard");

/** How long a departing node waits for its last messages to be delivered. */
const LAST_WORDS_MS = 3_000;

const CHANNEL = "federation";
const JOIN = "federation/join";

export interface FederationOptions {
	readonly self: SigningKey;
	readonly identitySeed: Uint8Array;
	readonly organization: string;
	readonly software: string;
	readonly store: Store;
	readonly records: ReadonlyMap<string, readonly Uint8Array[]>;
	readonly autoApproveMembers: boolean;
	/** Only for the warnings on an amendment. No setting approves an amendment automatically. */
	readonly autoApproveJobs: boolean;
	readonly network: Pick<
		NetworkOptions,
		"listen" | "announce" | "bootstrap" | "limits" | "relay" | "metrics" | "dataDirectory"
	>;
	/** Returns the number of registered training records, for the organization's declaration. */
	readonly declaredRecords: () => number;
	readonly log: Logger;
	readonly nowMs: () => number;
	readonly publish: (event: { type: string; data: JsonObject }) => void;
	readonly onCharter: (version: number) => void;
	/** Returns the federation's threshold signature on a charter version, if it exists yet. */
	readonly signatureOf: (version: number) => Promise<FederationSignature | undefined>;
	/** Returns the decided requests that this organization must approve before it reshares the threshold key. */
	readonly awaitedByKey: () => readonly AppliedRequest[];
	/** Called when the network is up and this node is a member, so jobs may run. */
	readonly onMember: (network: Libp2pNetwork, federation: Federation) => Promise<void>;
	/** Called when this node stops being a member, so jobs must stop. */
	readonly onLeft: () => Promise<void>;
	readonly onFatal: (error: unknown) => void;
}

type Driver = MachineDriver<FederationMessage, never, never, FederationOutput, Uint8Array>;

type Answered = Parameters<FederationService["reject"]>[0];

export class Federation implements FederationService {
	readonly #options: FederationOptions;
	readonly #reader: MessageReader;
	readonly #view = new MembershipView();
	#chain: CharterChain | undefined;
	#machine: Membership | undefined;
	#driver: Driver | undefined;
	#network: Libp2pNetwork | undefined;
	#isMember = false;
	#isConfirmed: boolean;
	#wantsHold: boolean;
	#candidacy: Candidacy | undefined;
	/** Whether a call is starting a candidacy, during which no other may start one or found a federation. */
	#isStartingJoin = false;
	/** Messages for candidates, delivered on their next request. */
	readonly #mailboxes = new Map<PeerId, FederationMessage[]>();
	/** Messages in flight. */
	readonly #sending = new Set<Promise<void>>();

	private constructor(options: FederationOptions) {
		this.#options = options;
		this.#reader = new MessageReader(options.log);
		const confirmed = options.records.get(CONFIRMED)?.at(-1);
		this.#isConfirmed = confirmed === undefined || decodeCanonical(confirmed) === true;
		const holds = options.records.get(HOLDS_JOBS)?.at(-1);
		this.#wantsHold = holds !== undefined && decodeCanonical(holds) === true;
	}

	/** Resumes the federation recorded in the journal, if any. */
	static async open(options: FederationOptions): Promise<Federation> {
		const federation = new Federation(options);
		const { records } = options;
		const chain = storedChain(records);
		const tickets = (records.get(TICKETS) ?? []).map(
			(body) => decodeCanonical(body) as { issued: boolean; text: string; delivered?: boolean },
		);
		for (const { issued, text } of tickets) if (issued) federation.#view.addInvitation(parseTicket(text));
		const used = tickets.findLast(({ issued }) => !issued);
		if (chain !== undefined) {
			federation.#setChain(chain);
			const { federationId, head } = chain;
			const ticket = used && parseTicket(used.text);
			// A former member keeps the chain as a record and stays off the network.
			if (memberOf(head, options.self.peer) !== undefined)
				await federation.#takePart(await federation.#connect(federationId, head.federation, ticket));
		} else {
			if (used !== undefined) await federation.#becomeCandidate(used.text);
			// Report an unusable listen address at startup rather than when a federation is created.
			else await requireListenable(options.network.listen);
			if (used?.delivered === true) federation.#candidacy?.noteDelivery();
		}
		return federation;
	}

	get chain(): CharterChain | undefined {
		return this.#chain;
	}

	get network(): Libp2pNetwork | undefined {
		return this.#network;
	}

	/** This node's request to join, until it is granted. */
	get candidacy(): Candidacy | undefined {
		return this.#candidacy;
	}

	/** See {@link MessageReader.upgradeNotice}. */
	get upgradeNotice(): string | undefined {
		return this.#reader.upgradeNotice;
	}

	get isMember(): boolean {
		return this.#isMember;
	}

	/** The warning for a member whose operator has yet to confirm the charter. */
	get unconfirmed(): string | undefined {
		if (!this.#isMember || this.#isConfirmed) return undefined;
		return `${UNCONFIRMED} ${this.#wantsHold ? "Every job waits for a person's approval. " : ""}${HOW_TO_CONFIRM}`;
	}

	/** Whether every job needs a person's approval, because the charter is unconfirmed. */
	get holdsJobs(): boolean {
		return this.#wantsHold && this.unconfirmed !== undefined;
	}

	hasApproved(requestId: string): boolean {
		return this.#machine?.answerTo(requestId) === true;
	}

	/** The charter version with this hash, if the chain has it. */
	charterByHash(hash: Uint8Array): Charter | undefined {
		return this.#chain && charterWithHash(this.#chain, hash);
	}

	/** Returns each current or former member's latest name by peer id. Always includes this node. */
	organizations(): ReadonlyMap<PeerId, string> {
		const { self, organization: own } = this.#options;
		return new Map([[self.peer, own], ...(this.#chain === undefined ? [] : namesIn(this.#chain))]);
	}

	async stop(): Promise<void> {
		await this.#driver?.stop();
		await this.#network?.stop();
	}

	async create(params: { name: string; rules: JsonObject }): Promise<FederationView> {
		this.#requireNone();
		const chain = CharterChain.found(this.#options.self, {
			federation: params.name,
			rules: foundingRules(params.rules),
			declaration: this.#declaration({}),
			createdAt: new Date().toISOString(),
		});
		// Persist only once the network is up, so that a port conflict does not leave an unreachable federation.
		this.#view.chain = chain;
		let network: Libp2pNetwork;
		try {
			network = await this.#connect(chain.federationId, params.name);
		} catch (error) {
			this.#view.chain = undefined;
			throw error;
		}
		await this.#persistLinks(chain);
		this.#setChain(chain);
		await this.#takePart(network);
		return this.show();
	}

	async invite(params: {
		organization: string;
		expiresInHours: number;
	}): Promise<{ ticket: string; expiresAt: string }> {
		const machine = this.#requireMember();
		const addresses = contactAddresses(
			this.#options.self.peer,
			this.#network?.addresses() ?? [],
			this.#network?.relays.addresses() ?? [],
		);
		const invitation = {
			organization: params.organization,
			expiresInMs: params.expiresInHours * 3_600_000,
			addresses: requireContact(addresses),
		};
		const { ticket, text } = machine.invite(invitation, this.#options.nowMs());
		await this.#options.store.journal.append(TICKETS, encodeCanonical({ issued: true, text }));
		this.#view.addInvitation(ticket);
		return { ticket: text, expiresAt: ticket.expiresAt };
	}

	async join(params: JoinParams): Promise<JoinOutcome> {
		const { ticket, declaration, waitSeconds = 0 } = params;
		const earlier = this.#candidacy;
		const isRepeated = earlier?.ticket === ticket && Object.keys(declaration).length === 0;
		const isKept = isRepeated && !earlier.isReplaceable;
		if (isKept && params.holdJobs === true) await this.#recordHold(true);
		const requestId = isKept ? (this.#machine?.joining ?? "") : await this.#requestJoin(params);
		if (waitSeconds === 0) return { requestId };
		await this.#candidacy?.requireDelivery(waitSeconds * 1000);
		return { requestId, standing: this.#chain === undefined ? "candidate" : "member" };
	}

	async #requestJoin(params: JoinParams): Promise<string> {
		if (this.#isStartingJoin || this.#candidacy?.isReplaceable !== true) this.#requireNone();
		const ticket = parseTicket(params.ticket);
		const declaration = this.#declaration(params.declaration, ticket);
		// Checked first, so that the wrong ticket does not end an earlier request.
		requireUsable(ticket, declaration.organization, Date.now());
		this.#isStartingJoin = true;
		try {
			if (this.#candidacy !== undefined) await this.#abandonCandidacy();
			await this.#recordHold(params.holdJobs === true);
			// Without the stored records, so that a replaced request is not sent again.
			await this.#becomeCandidate(params.ticket, []);
		} finally {
			this.#isStartingJoin = false;
		}
		const machine = this.#machine as Membership;
		let refused: unknown;
		this.#driver?.step((nowMs) => {
			try {
				return machine.requestJoin(ticket, declaration, nowMs);
			} catch (error) {
				refused = error;
				return {};
			}
		});
		if (refused !== undefined) {
			await this.#abandonCandidacy();
			throw refused;
		}
		const requestId = machine.joining ?? "";
		await this.#recordTicket(params.ticket, false);
		return requestId;
	}

	/** Records the ticket with which this node asks to join, and whether a member holds the request. */
	async #recordTicket(text: string, delivered: boolean): Promise<void> {
		const record = { issued: false, text, ...(delivered && { delivered }) };
		await this.#options.store.journal.append(TICKETS, encodeCanonical(record));
	}

	async confirm(params: { charterHash: string }, context?: CallContext): Promise<FederationView> {
		this.#requireMember();
		const { self, store } = this.#options;
		const charter = requireSameCharter(this.#requireChain(), self.peer, params.charterHash);

		const facts = { version: charter.version, charterHash: charterHashText(charter) };
		await store.audit.append({ type: "charter.confirmed", actor: actorOf(context?.caller), facts });
		await this.#recordConfirmed(true);
		return this.show();
	}

	async #recordHold(wantsHold: boolean): Promise<void> {
		if (wantsHold === this.#wantsHold) return;
		await this.#options.store.journal.append(HOLDS_JOBS, encodeCanonical(wantsHold));
		this.#wantsHold = wantsHold;
	}

	async #recordConfirmed(isConfirmed: boolean): Promise<void> {
		await this.#options.store.journal.append(CONFIRMED, encodeCanonical(isConfirmed));
		this.#isConfirmed = isConfirmed;
	}

	async pending(): Promise<PendingView[]> {
		this.#requireMember();
		return this.#pendingViews();
	}

	async approve(params: { requestId: string }, context?: CallContext): Promise<PendingView> {
		return this.#judge(params, true, context);
	}

	async reject(params: Answered, context?: CallContext): Promise<PendingView> {
		return this.#judge(params, false, context);
	}

	async show(): Promise<FederationView> {
		const chain = this.#chain;
		if (chain === undefined) {
			if (this.#candidacy !== undefined) throw this.#candidacy.error("federation.none");
			throw new AlthingError(
				"federation.none",
				"this node belongs to no federation. Create one with `althing federation create`, or ask to join one with `althing federation join`",
			);
		}
		const { head } = chain;
		const electorate = electorateOf(head);
		const q = quorum(electorate);
		const connected = new Set(
			(this.#network?.peers() ?? []).filter((peer) => peer.connected).map((peer) => peer.peer),
		);
		const self = this.#options.self.peer;
		const signature = await this.#options.signatureOf(head.version);
		return {
			id: chain.federationId,
			name: head.federation,
			charterVersion: head.version,
			charterHash: charterHashText(head),
			standing: this.#isMember ? "member" : "former",
			members: head.members.map(({ peer, organization }) => ({
				peer,
				organization,
				connected: peer === self || connected.has(peer),
				self: peer === self,
			})),
			corruption: corruptionOf(head),
			quorum: q,
			mayBeDown: head.members.length - q,
			protection: protectionOf(head),
			...(this.unconfirmed && { unconfirmed: this.unconfirmed }),
			pending: this.#pendingViews(),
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
		const machine = this.#requireMember();
		return this.#change((nowMs) => machine.leave(nowMs));
	}

	async expel(params: { peer: string; reason: string }): Promise<{ requestId: string }> {
		const roster = (await this.show()).members.map(withLink);
		const machine = this.#requireMember();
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
		const machine = this.#requireMember();
		const preview = this.#previewOf(rules);
		// The machine adopts a version before this node has stored it.
		requireCurrent(machine.chain as CharterChain, preview.charterVersion);
		requireWorkable(preview);
		this.#requireUpgraded(machine, rules);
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

	// --- internals --------------------------------------------------------------------------

	async #judge(
		{ requestId, reason }: Answered,
		approve: boolean,
		context?: CallContext,
	): Promise<PendingView> {
		const machine = this.#requireMember();
		const found = findRequest(this.#pendingViews(), this.#requireChain(), machine.storedRequests, requestId);
		const change = machine.pending().find((one) => one.requestId === found.requestId)?.request.change;
		if (approve && change?.kind === "rules") this.#requireUpgraded(machine, change.rules);
		if (approve) requireWorkable(found.review);
		else if (found.approvals.includes(this.#options.self.peer))
			throw new AlthingError(
				"federation.already_approved",
				"This organization has already approved the request, and an approval cannot be withdrawn. Ask the other members to reject it.",
			);
		const { requestId: id, kind, subject, review } = found;
		// Log the answer before the verdict is persisted and sent. The verdict itself has no field for the
		// reason.
		const entered = this.#options.store.audit.append({
			type: "charter.answered",
			actor: actorOf(context?.caller),
			facts: { request: id, kind, subject, approves: approve, reason, ...(review && reviewFacts(review)) },
		});
		this.#driver?.step((nowMs) => (approve ? machine.approve(id, nowMs) : machine.reject(id, nowMs)));
		const waiting = this.#pendingViews().find((known) => known.requestId === id);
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
	#change(
		command: (nowMs: number) => ReturnType<Membership["leave"]>,
		onMade?: (requestId: string) => void,
	): { requestId: string } {
		const pendingIds = () => this.#machine?.pending().map(({ requestId }) => requestId) ?? [];
		const before = new Set(pendingIds());
		let requestId = "";
		let refused: unknown;
		this.#driver?.step((nowMs) => {
			try {
				const step = command(nowMs);
				requestId = pendingIds().find((id) => !before.has(id)) ?? "";
				onMade?.(requestId);
				return step;
			} catch (error) {
				refused = error;
				return {};
			}
		});
		if (refused !== undefined) throw refused;
		return { requestId };
	}

	#requireUpgraded({ chain }: Membership, rules: Charter["rules"]): void {
		const { head } = chain as CharterChain;
		requireUpgradedMembers(head, rules, this.#options.self.peer, this.#network?.versions);
	}

	#previewOf(rules: Charter["rules"]): AmendmentPreview {
		const { head, electorate } = this.#requireChain();
		const review = reviewAmendment(head, rules, this.#options.autoApproveJobs);
		return { ...review, charterVersion: head.version, approvalsNeeded: quorum(electorate) };
	}

	async #becomeCandidate(ticketText: string, promises?: readonly Uint8Array[]): Promise<void> {
		const ticket = parseTicket(ticketText);
		this.#view.ticket = ticket;
		try {
			const network = await this.#connect(ticket.federationId, ticket.federation, ticket);
			this.#candidacy = new Candidacy(ticketText, () => network.peers());
			await this.#takePart(network, promises);
		} catch (error) {
			this.#view.ticket = undefined;
			throw error;
		}
	}

	async #abandonCandidacy(): Promise<void> {
		await this.stop();
		this.#candidacy = undefined;
		this.#driver = undefined;
		this.#machine = undefined;
		this.#network = undefined;
		this.#view.ticket = undefined;
	}

	/** @param used the last ticket that this node used */
	async #connect(federationId: string, name: string, used?: Ticket): Promise<Libp2pNetwork> {
		const options = this.#options;
		const ticket = used?.federationId === federationId ? used : undefined;
		const addresses = this.#chain === undefined ? (ticket?.addresses ?? []) : [];
		return await createLibp2pNetwork({
			...options.network,
			bootstrap: [...options.network.bootstrap, ...addresses],
			relay: { ...options.network.relay, use: relaysOf(options.network.relay?.use, ticket) },
			identitySeed: options.identitySeed,
			federationId,
			federationName: name,
			membership: this.#view,
			log: options.log.child({ component: "network" }),
			softwareVersion: options.software,
			charterVersion: () => this.#chain?.head.version ?? 0,
		});
	}

	/** Runs the membership machine on the federation's network. */
	async #takePart(
		network: Libp2pNetwork,
		promises = this.#options.records.get(WRITE_AHEAD_KIND) ?? [],
	): Promise<void> {
		const options = this.#options;
		this.#network = network;
		const machine = new Membership({
			self: options.self,
			chain: this.#chain,
			policy: { autoApprove: ({ change }) => options.autoApproveMembers && change.kind === "join" },
			promises,
			random: randomBytes,
			unixMs: Date.now,
		});
		this.#machine = machine;
		const driver: Driver = new MachineDriver(machine, {
			persist: async (record) => {
				await options.store.journal.append(WRITE_AHEAD_KIND, record);
			},
			send: (to, message) => {
				const sent = this.#send(to, message);
				const done = sent.catch(() => undefined).finally(() => this.#sending.delete(done));
				this.#sending.add(done);
				return sent;
			},
			execute: () => Promise.reject(new Error("membership has no work")),
			onOutput: (output) => this.#onOutput(output),
			onFault: (fault) => {
				// A signed proof may be old and relayed by others, so it does not count against the link.
				if (!fault.proof) network.reportFault(fault.peer, fault.code);
				options.log.warn({ peer: fault.peer, code: fault.code }, fault.message);
				options.publish({
					type: "federation.fault",
					data: { peer: fault.peer, code: fault.code, message: fault.message, proof: fault.proof },
				});
			},
			onError: options.onFatal,
			onUndelivered: (to, error) =>
				options.log.debug({ peer: to, err: error }, "federation message not delivered"),
			nowMs: options.nowMs,
		});
		this.#driver = driver;
		network.onPeerChange((peer, connected) => {
			options.publish({ type: connected ? "peer.connected" : "peer.disconnected", data: { peer } });
			driver.step((nowMs) => machine.linked(peer, connected, nowMs));
		});
		network.onMessage(CHANNEL, (from, _channel, packet) => this.#receive(from, messageIn(packet)));
		network.onRequest(
			JOIN,
			async (from, packet) => {
				this.#receive(from, packet.body);
				await driver.idle();
				const messages = this.#mailboxes.get(from) ?? [];
				this.#mailboxes.delete(from);
				return { body: encodeCanonical(messages.map(encodeFederationMessage)) };
			},
			{ open: "candidates" },
		);
		driver.step((nowMs) => machine.start(nowMs));
		for (const { peer, connected } of network.peers())
			if (connected) driver.step((nowMs) => machine.linked(peer, true, nowMs));
		if (this.#chain?.head.members.some(({ peer }) => peer === options.self.peer)) await this.#becomeMember();
	}

	async #becomeMember(): Promise<void> {
		if (this.#isMember || this.#network === undefined) return;
		this.#isMember = true;
		await this.#options.onMember(this.#network, this);
	}

	/** Shuts down a former member's network once its last messages are delivered. */
	async #closeNetwork(): Promise<void> {
		await Promise.race([
			Promise.all(this.#sending),
			new Promise((resolve) => setTimeout(resolve, LAST_WORDS_MS).unref()),
		]);
		const network = this.#network;
		this.#network = undefined;
		await network?.stop();
	}

	/** Sends to members over the federation channel. Candidates poll, so their messages wait in a mailbox. */
	async #send(to: PeerId, message: FederationMessage): Promise<void> {
		const network = this.#network as Libp2pNetwork;
		const body = encodeFederationMessage(message);
		if (this.#chain === undefined) return await this.#askAsCandidate(network, to, body);
		if (this.#view.classify(to) === "member") {
			await network.send(to, CHANNEL, packetOf(body, network.versions?.of(to)));
			return;
		}
		const waiting = this.#mailboxes.get(to) ?? [];
		if (this.#mailboxes.size < 256 && waiting.length < 64) this.#mailboxes.set(to, [...waiting, message]);
	}

	async #askAsCandidate(network: Libp2pNetwork, to: PeerId, body: Uint8Array): Promise<void> {
		const candidacy = this.#candidacy;
		const answer = await network.request(to, JOIN, { body });
		for (const reply of decodeCanonical(answer.body) as unknown as Uint8Array[]) this.#receive(to, reply);
		// Let a refusal in the answer take effect before the request counts as delivered.
		await this.#driver?.idle();
		if (!candidacy?.noteDelivery() || candidacy !== this.#candidacy || candidacy.isRefused) return;
		await this.#recordTicket(candidacy.ticket, true);
	}

	#receive(from: PeerId, body: Uint8Array): void {
		const message = this.#reader.read(from, body, this);
		const machine = this.#machine;
		if (!message || !machine) return;

		const refusal = this.#refusalOfOutdated(from, message);
		this.#driver?.step((nowMs) =>
			refusal ? { send: [{ to: from, message: refusal }] } : machine.receive(from, message, nowMs),
		);
	}

	/** A candidate that cannot read the charter would be admitted, and never learn of it. */
	#refusalOfOutdated(from: PeerId, message: FederationMessage): FederationMessage | undefined {
		if (message.kind !== "request" || this.#chain === undefined) return undefined;
		const { change, author } = message.request;
		const release = this.#network?.versions?.of(from);
		if (change.kind !== "join" || author !== from || release?.capabilities === undefined) return undefined;
		if (change.ticket.federationId !== this.#chain.federationId) return undefined;

		const reason = unreadableRuleText(this.#chain, release);
		if (reason === undefined) return undefined;
		return {
			kind: "refusal",
			requestId: requestIdOf(message.request),
			code: "federation.upgrade_needed",
			reason,
		};
	}

	async #onOutput(output: FederationOutput): Promise<void> {
		const { publish, log, self, onLeft } = this.#options;
		switch (output.kind) {
			case "charter": {
				// Before the links, so that a crash cannot leave a member that skipped the confirmation.
				if (this.#chain === undefined)
					await this.#recordConfirmed(!needsConfirmation(output.chain, self.peer));
				await this.#persistLinks(output.chain);
				this.#setChain(output.chain);
				const { head } = output.chain;
				publish({
					type: "federation.charter",
					data: { version: head.version, members: head.members.length, hash: charterHashText(head) },
				});
				log.info({ version: head.version, members: head.members.length }, "charter version");
				if (head.members.some(({ peer }) => peer === self.peer)) await this.#becomeMember();
				return;
			}
			case "pending":
				publish({ type: "federation.pending", data: { requests: this.#pendingViews() } });
				return;
			case "joined":
				publish({ type: "federation.joined", data: { version: output.version } });
				if (this.unconfirmed !== undefined) log.warn(this.unconfirmed);
				return;
			case "refused":
				this.#candidacy?.noteRefusal(output.reason);
				publish({
					type: "federation.refused",
					data: { by: output.by, code: output.code, reason: output.reason },
				});
				log.warn({ peer: output.by, code: output.code }, output.reason);
				if (this.#candidacy !== undefined) await this.#recordTicket(this.#candidacy.ticket, false);
				return;
			case "left":
				this.#isMember = false;
				publish({
					type: "federation.left",
					data: {
						version: output.version,
						...(output.expelledFor === undefined ? {} : { expelledFor: output.expelledFor }),
					},
				});
				log.warn(
					{ version: output.version },
					output.expelledFor === undefined ? "this node left the federation" : "this node was expelled",
				);
				await onLeft();
				await this.#closeNetwork();
				return;
			case "fork":
				publish({
					type: "federation.fork",
					data: { version: output.proof.version, suspects: [...output.proof.suspects] },
				});
				log.fatal(
					{ version: output.proof.version, suspects: output.proof.suspects },
					"charter fork: two different charters are certified for one version; trust neither",
				);
				return;
		}
	}

	/** Persists new chain links. A replaced version (see CharterChain.amended) is written again. */
	async #persistLinks(chain: CharterChain): Promise<void> {
		const known = this.#chain?.links ?? [];
		for (const [i, link] of chain.links.entries()) {
			const earlier = known[i];
			if (earlier !== undefined && charterHashText(earlier.charter) === charterHashText(link.charter))
				continue;
			const { audit, journal } = this.#options.store;
			await Promise.all([
				audit.append(charterChanged(chain.federationId, link.charter)),
				journal.append(LINKS, encodeCanonical(link as never)),
			]);
		}
	}

	#setChain(chain: CharterChain): void {
		this.#chain = chain;
		this.#candidacy?.noteDelivery();
		this.#candidacy = undefined;
		this.#view.chain = chain;
		this.#options.onCharter(chain.head.version);
	}

	#pendingViews(): PendingView[] {
		// An approval is given under the machine's version, which can be ahead of the stored one.
		const machine = this.#machine;
		const head = machine?.chain?.head;
		if (head === undefined || machine === undefined) return [];

		const { self, autoApproveJobs, awaitedByKey } = this.#options;
		const decided = awaitedByKey().map(({ request, before }): PendingView => {
			const requestId = requestIdOf(request);
			const rejections = machine.answerTo(requestId) === false ? [self.peer] : [];
			const own = { requestId, request, approvals: [], rejections, approvalsNeeded: 1 };
			return { ...pendingView(own, before, autoApproveJobs), awaitedByKey: true };
		});
		return [...machine.pending().map((pending) => pendingView(pending, head, autoApproveJobs)), ...decided];
	}

	#declaration(given: JsonObject, ticket?: Ticket): Declaration {
		const { self, organization, software, declaredRecords, network } = this.#options;
		const parsed = declarationSchema.safeParse({
			organization,
			declared: { records: declaredRecords(), software },
			addresses: contactAddresses(self.peer, network.announce ?? [], relaysOf(network.relay?.use, ticket)),
			...given,
		});
		if (parsed.success) return parsed.data;
		const issue = parsed.error.issues[0];
		throw new AlthingError(
			"federation.bad_declaration",
			`the declaration is not valid at ${issue?.path.join(".") || "the top level"}: ${issue?.message}`,
		);
	}

	#requireNone(): void {
		if (this.#chain === undefined && this.#network === undefined && !this.#isStartingJoin) return;
		throw new AlthingError(
			"federation.already_member",
			"this data directory already belongs to a federation or has asked to join one. Use a separate data directory for each federation",
		);
	}

	#requireChain(): CharterChain {
		if (this.#chain === undefined)
			throw new AlthingError("federation.none", "this node belongs to no federation");
		return this.#chain;
	}

	#requireMember(): Membership {
		this.#requireChain();
		if (!this.#isMember || this.#machine === undefined) {
			throw new AlthingError("federation.not_member", "this node is no longer a member of its federation");
		}
		return this.#machine;
	}
}
