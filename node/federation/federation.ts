/**
 * This node's standing in its federation, as it goes from none to candidate, member and former member.
 * The network exists only within a federation, because the federation id is part of every handshake.
 */

import { AlthingError } from "../../crypto/error.ts";
import type { PeerId } from "../../crypto/primitives/identity.ts";
import { peersOf } from "../../protocols/federation/charter/ticket.ts";
import {
	type Charter,
	CharterChain,
	type Claim,
	charterHashText,
	type FederationOutput,
	type Membership,
	memberOf,
	parseTicket,
	requestIdOf,
	requireUsable,
	type Ticket,
} from "../../protocols/federation/index.ts";
import type { AppliedRequest } from "../../protocols/threshold/index.ts";
import type { BrokenLink, CarriedLinkView } from "../api/federation/links.ts";
import type {
	CreateParams,
	JoinParams,
	PendingRequest as PendingView,
} from "../api/federation/membership.ts";
import {
	createLibp2pNetwork,
	type Libp2pNetwork,
	type NetworkOptions,
	requireListenable,
} from "../network/libp2p/index.ts";
import { upgradeNotes } from "../network/upgrades.ts";
import { requireNotAbandoned } from "./abandoned.ts";
import { AddressExchange } from "./addressExchange.ts";
import { Candidacy } from "./candidacy.ts";
import { Confirmation } from "./confirmation.ts";
import { relaysOf } from "./contactAddresses.ts";
import { LastAddresses } from "./lastAddresses.ts";
import { MemberLinks } from "./links/memberLinks.ts";
import { type DriverOptions, MembershipDriver } from "./membershipDriver.ts";
import { MembershipView } from "./membershipView.ts";
import { ownDeclaration } from "./ownDeclaration.ts";
import { pendingView } from "./pendingView.ts";
import { namesIn } from "./roster.ts";
import { draftMarks } from "./rules/marking.ts";
import { amendedRules, foundingRules } from "./rules/rulesFile.ts";
import { type Seat, storedSeat, withBootstrap } from "./seat.ts";
import { charterWithHash, storedChain, storeLinks } from "./storedChain.ts";
import { keepTicket, storedTickets } from "./storedTickets.ts";

/** The least time between two reports of the pending requests. Each lists them all, and each verdict changes them. */
const REPORT_PAUSE_MS = 1_000;

export interface FederationOptions extends DriverOptions {
	readonly identitySeed: Uint8Array;
	readonly organization: string;
	readonly software: string;
	/** Only for the warnings on an amendment. No setting approves an amendment automatically. */
	readonly autoApproveJobs: boolean;
	readonly network: Pick<
		NetworkOptions,
		"listen" | "announce" | "bootstrap" | "limits" | "relay" | "metrics" | "dataDirectory"
	>;
	/** Returns the number of registered training records, for the organization's declaration. */
	readonly declaredRecords: () => number;
	readonly onCharter: (version: number) => void;
	/** Returns the decided requests that this organization must approve before it reshares the threshold key. */
	readonly awaitedByKey: () => readonly AppliedRequest[];
	/** Called when the network is up and this node is a member, so jobs may run. */
	readonly onMember: (network: Libp2pNetwork, federation: Federation) => Promise<void>;
	/** Called when this node stops being a member, so jobs must stop. */
	readonly onLeft: () => Promise<void>;
}

export class Federation {
	readonly confirmation: Confirmation;
	readonly #options: FederationOptions;
	readonly #view = new MembershipView();
	/** Set if this node was restored from a member's backup. */
	readonly #seat: Seat | undefined;
	#chain: CharterChain | undefined;
	#protocol: MembershipDriver | undefined;
	#network: Libp2pNetwork | undefined;
	#addresses: AddressExchange | undefined;
	#links: MemberLinks | undefined;
	#lastAddresses: LastAddresses | undefined;
	/** Set during the pause after a report of the pending requests. */
	#lastReport: { isOutdated: boolean; readonly pause: NodeJS.Timeout } | undefined;
	#isMember = false;
	#candidacy: Candidacy | undefined;
	/** Whether a call is starting a candidacy, during which no other may start one or found a federation. */
	#isStartingJoin = false;

	private constructor(options: FederationOptions) {
		this.#options = options;
		this.confirmation = new Confirmation(options.store.journal, options.records);
		const seat = storedSeat(options.records);
		this.#seat = seat && withBootstrap(seat, options.network.bootstrap);
	}

	/** Resumes the federation recorded in the journal, if any. */
	static async open(options: FederationOptions): Promise<Federation> {
		const federation = new Federation(options);
		const { records } = options;
		const stored = storedChain(records);
		// A crash while a new member stored its chain leaves versions from before its admission. It then asks again.
		const chain = stored?.usedPeers.has(options.self.peer) ? stored : undefined;
		const { issued, used } = storedTickets(records);
		for (const { text } of issued) federation.#view.addInvitation(parseTicket(text));
		if (chain !== undefined) {
			federation.#setChain(chain);
			const { federationId, head } = chain;
			const ticket = used && parseTicket(used.text);
			// A former member keeps the chain as a record and stays off the network.
			if (memberOf(head, options.self.peer) !== undefined)
				await federation.#takePart(await federation.#connect(federationId, head.federation, ticket));
		} else {
			if (used !== undefined) await federation.#becomeCandidate(used.text);
			else if (federation.#seat?.members.length) await federation.#claimSeat(federation.#seat);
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

	get protocol(): MembershipDriver | undefined {
		return this.#protocol;
	}

	/** This node's request to join, until it is granted. */
	get candidacy(): Candidacy | undefined {
		return this.#candidacy;
	}

	get isMember(): boolean {
		return this.#isMember;
	}

	/** The warning for a member whose operator has yet to confirm the charter. */
	get unconfirmed(): string | undefined {
		return this.#isMember ? this.confirmation.warning : undefined;
	}

	/** Whether every job needs a person's approval, because the charter is unconfirmed. */
	get holdsJobs(): boolean {
		return this.#isMember && this.confirmation.holdsJobs;
	}

	hasApproved(requestId: string): boolean {
		return this.#protocol?.machine.answerTo(requestId) === true;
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

	/** Returns a sentence for each upgrade that this node or some of its peers need. */
	listUpgrades(): string[] {
		const names = this.organizations();
		const peers = this.network?.peers() ?? [];
		return upgradeNotes(peers.map(({ peer, upgrade }) => ({ name: names.get(peer) ?? peer, upgrade })));
	}

	/** Returns the pairs of running members that have no direct link. */
	brokenLinks(): BrokenLink[] {
		return this.#isMember ? (this.#links?.broken() ?? []) : [];
	}

	/** Returns the links that this node relays for other members. */
	carriedLinks(): CarriedLinkView[] {
		return this.#isMember ? (this.#links?.carried() ?? []) : [];
	}

	/** Returns the requests that await an answer. */
	pending(): PendingView[] {
		// An approval is given under the machine's version, which can be ahead of the stored one.
		const machine = this.#protocol?.machine;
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

	async stop(): Promise<void> {
		this.#addresses?.stop();
		this.#links?.stop();
		await this.#protocol?.stop();
		await this.#lastAddresses?.stop();
		clearTimeout(this.#lastReport?.pause);
		this.#lastReport = undefined;
		await this.#network?.stop();
	}

	async found(params: CreateParams): Promise<void> {
		const asksForSeat = this.#candidacy !== undefined && this.#candidacy.ticket === undefined;
		if (this.#isStartingJoin || !asksForSeat) this.#requireNone();
		const rules = foundingRules(params.rules);
		const ownMark = params.withoutRecords ? [this.#options.organization] : [];
		const chain = CharterChain.found(this.#options.self, {
			federation: params.name,
			rules: amendedRules(rules, draftMarks(rules, ownMark)),
			declaration: ownDeclaration(this.#options, {}),
			createdAt: new Date().toISOString(),
		});
		if (asksForSeat) await this.#abandonCandidacy();

		// Persist only once the network is up, so that a port conflict does not leave an unreachable federation.
		this.#view.chain = chain;
		let network: Libp2pNetwork;
		try {
			network = await this.#connect(chain.federationId, params.name);
		} catch (error) {
			this.#view.chain = undefined;
			throw error;
		}
		await storeLinks(this.#options.store, chain, this.#chain);
		this.#setChain(chain);
		await this.#takePart(network);
	}

	/** Stores an invitation, and lets its holder connect. */
	async addInvitation({ ticket, text }: ReturnType<Membership["invite"]>): Promise<void> {
		await keepTicket(this.#options.store.journal, { issued: true, text });
		this.#view.addInvitation(ticket);
	}

	/** Becomes a candidate, and returns the id of the request to join. */
	async requestJoin(params: JoinParams): Promise<string> {
		if (this.#isStartingJoin || this.#candidacy?.isReplaceable !== true) this.#requireNone();
		const ticket = parseTicket(params.ticket);
		const declaration = ownDeclaration(this.#options, params.declaration, ticket);
		requireNotAbandoned(this.#options.records, ticket.federationId);
		// Checked first, so that the wrong ticket does not end an earlier request.
		requireUsable(ticket, declaration.organization, Date.now());
		this.#isStartingJoin = true;
		try {
			if (this.#candidacy !== undefined) await this.#abandonCandidacy();
			await this.confirmation.recordHold(params.holdJobs === true);
			// Without the stored records, so that a replaced request is not sent again.
			await this.#becomeCandidate(params.ticket, []);
		} finally {
			this.#isStartingJoin = false;
		}

		const protocol = this.#protocol as MembershipDriver;
		try {
			protocol.attempt((nowMs) => protocol.machine.requestJoin(ticket, declaration, nowMs));
		} catch (refusal) {
			await this.#abandonCandidacy();
			throw refusal;
		}
		const requestId = protocol.machine.joining ?? "";
		await this.#recordTicket(params.ticket, false);
		return requestId;
	}

	/** Records the ticket with which this node asks to join, and whether a member holds the request. */
	async #recordTicket(text: string | undefined, delivered: boolean): Promise<void> {
		if (text !== undefined)
			await keepTicket(this.#options.store.journal, { issued: false, text, ...(delivered && { delivered }) });
	}

	/** Asks the members that the backup names for the predecessor's seat. */
	async #claimSeat(seat: Seat): Promise<void> {
		const { federationId, grant, head, members } = seat;
		const { organization } = memberOf(head.charter, grant.predecessor) ?? this.#options;
		const declaration = ownDeclaration(this.#options, { organization }, { addresses: seat.ticketAddresses });
		const change = { kind: "succeed", grant, declaration } as const;

		this.#view.seat = seat;
		const network = await this.#connect(federationId, head.charter.federation);
		const requestId = () => this.#protocol?.machine.joining ?? "";
		this.#candidacy = new Candidacy(undefined, () => network.peers(), requestId);
		await this.#takePart(network, undefined, {
			federationId,
			change,
			head,
			peers: members.map(({ peer }) => peer),
		});
	}

	async #becomeCandidate(ticketText: string, writeAheads?: readonly Uint8Array[]): Promise<void> {
		const ticket = parseTicket(ticketText);
		this.#view.ticket = ticket;
		try {
			const network = await this.#connect(ticket.federationId, ticket.federation, ticket);
			this.#candidacy = new Candidacy(ticketText, () => network.peers());
			await this.#takePart(network, writeAheads);
		} catch (error) {
			this.#view.ticket = undefined;
			throw error;
		}
	}

	async #abandonCandidacy(): Promise<void> {
		await this.stop();
		this.#candidacy = undefined;
		this.#protocol = undefined;
		this.#network = undefined;
		this.#view.ticket = undefined;
		this.#view.seat = undefined;
	}

	/** @param used the last ticket that this node used */
	async #connect(federationId: string, name: string, used?: Ticket): Promise<Libp2pNetwork> {
		const options = this.#options;
		const ticket = used?.federationId === federationId ? used : undefined;
		const addresses = this.#chain === undefined ? (ticket?.addresses ?? []) : [];
		const seat = this.#seat?.federationId === federationId ? this.#seat : undefined;
		const joinedBy = ticket ?? (seat && { addresses: seat.ticketAddresses });
		const network = await createLibp2pNetwork({
			...options.network,
			bootstrap: [...options.network.bootstrap, ...addresses],
			relay: { ...options.network.relay, use: relaysOf(options.network.relay?.use, joinedBy) },
			identitySeed: options.identitySeed,
			federationId,
			federationName: name,
			membership: this.#view,
			log: options.log.child({ component: "network" }),
			softwareVersion: options.software,
			charterVersion: () => this.#chain?.head.version ?? 0,
		});

		// The ticket's addresses are all that is left if the address book was reset, or emptied by an earlier build.
		if (ticket !== undefined && this.#chain !== undefined)
			for (const peer of peersOf(ticket))
				network.learn(
					peer,
					ticket.addresses.filter((address) => address.endsWith(`/p2p/${peer}`)),
				);
		// They are not yet in a successor's address book if it restarts before it has reached every member.
		for (const { peer, addresses: last } of seat?.members ?? [])
			if (this.#view.classify(peer) === "member") network.learn(peer, last);
		return network;
	}

	/** Runs the membership protocol on the federation's network. */
	async #takePart(network: Libp2pNetwork, writeAheads?: readonly Uint8Array[], claim?: Claim): Promise<void> {
		const candidacy = this.#candidacy;
		this.#network = network;
		this.#protocol = new MembershipDriver({
			...this.#options,
			network,
			writeAheads,
			claim,
			chain: () => this.#chain,
			onOutput: (output) => this.#onOutput(output),
			onAnswered: async () => {
				if (!candidacy?.noteDelivery() || candidacy !== this.#candidacy || candidacy.isRefused) return;
				await this.#recordTicket(candidacy.ticket, true);
			},
		});
		this.#protocol.start();
		if (this.#chain?.hasMember(this.#options.self.peer)) await this.#becomeMember();
	}

	async #becomeMember(): Promise<void> {
		if (this.#isMember || this.#network === undefined) return;
		this.#isMember = true;
		this.#addresses = new AddressExchange(this.#network);
		this.#addresses.hurry();
		this.#links = new MemberLinks({
			network: this.#network,
			members: () => this.#chain?.head.members ?? [],
			nowMs: this.#options.nowMs,
		});
		this.#lastAddresses = new LastAddresses(this.#network, this.#options.store, (err) =>
			this.#options.log.warn({ err }, "could not store the members' addresses for the next backup"),
		);
		await this.#options.onMember(this.#network, this);
	}

	/** Shuts down a former member's network once its last messages are delivered. */
	async #closeNetwork(): Promise<void> {
		this.#addresses?.stop();
		this.#links?.stop();
		await this.#lastAddresses?.stop();
		await this.#protocol?.drain();
		const network = this.#network;
		this.#network = undefined;
		await network?.stop();
	}

	async #onOutput(output: FederationOutput): Promise<void> {
		const { publish, log, self, onLeft } = this.#options;
		switch (output.kind) {
			case "charter": {
				// Before the links, so that a crash cannot leave a member that skipped the confirmation.
				if (this.#chain === undefined)
					await this.confirmation.recordAdmission(output.chain, self.peer, this.#seat);
				await storeLinks(this.#options.store, output.chain, this.#chain);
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
				this.#reportPending();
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
				log.warn({ version: output.version }, departureText(output));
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

	#reportPending(): void {
		if (this.#lastReport !== undefined) {
			this.#lastReport.isOutdated = true;
			return;
		}

		const pause = setTimeout(() => {
			const isOutdated = this.#lastReport?.isOutdated;
			this.#lastReport = undefined;
			if (isOutdated) this.#reportPending();
		}, REPORT_PAUSE_MS).unref();
		this.#lastReport = { isOutdated: false, pause };
		this.#options.publish({ type: "federation.pending", data: { requests: this.pending() } });
	}

	#setChain(chain: CharterChain): void {
		this.#chain = chain;
		this.#candidacy?.noteDelivery();
		this.#candidacy = undefined;
		this.#view.chain = chain;
		this.#addresses?.hurry();
		this.#links?.charterChanged();
		if (this.#isMember) this.#lastAddresses?.update();
		this.#options.onCharter(chain.head.version);
	}

	#requireNone(): void {
		if (this.#chain === undefined && this.#network === undefined && !this.#isStartingJoin) return;
		// A request to join cannot be abandoned.
		const message =
			this.#chain === undefined
				? "this node has already asked to join a federation, and cannot withdraw that request. Use a separate data directory (--data-dir) for each federation. This node can ask with another ticket only if its request fails, for example because its ticket expires"
				: "this data directory already belongs to a federation. Use a separate data directory for each federation, or stop the node and end this membership with `althing federation abandon`. After that, the node cannot rejoin the same federation with its current identity";
		throw new AlthingError("federation.already_member", message);
	}
}

function departureText({ expelledFor, successor }: Extract<FederationOutput, { kind: "left" }>): string {
	if (successor !== undefined)
		return `${successor}, which was restored from this node's backup, has replaced it in the federation`;
	return expelledFor === undefined ? "this node left the federation" : "this node was expelled";
}
