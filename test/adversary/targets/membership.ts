import type { SigningKey } from "#crypto/primitives/identity.ts";
import {
	type ChangeRequest,
	signChangeRequest,
	signVerdict,
	type Verdict,
} from "#protocols/federation/charter/changeRequest.ts";
import { handoverSlot } from "#protocols/federation/charter/succession.ts";
import { CHARTER_PATIENCE_MS } from "#protocols/federation/constants.ts";
import {
	type Charter,
	CharterChain,
	type Claim,
	charterHash,
	charterSlot,
	decodeFederationMessage,
	encodeFederationMessage,
	type FederationMessage,
	type FederationOutput,
	issueTicket,
	Membership,
	memberOf,
	rulesSchema,
	signGrant,
	type Ticket,
} from "#protocols/federation/index.ts";
import { federationMessageSchema } from "#protocols/federation/messages.ts";
import { leadersOf } from "#protocols/federation/version/proposal.ts";
import { type Envelope, MachineSimulation } from "#testnet/simulate/machines.ts";
import { keysForTests } from "../../protocols/aggregation/cohortSimulation.ts";
import { type Ballot, castBallot } from "../../protocols/decision/castBallots.ts";
import { decided } from "../../protocols/federation/links.ts";
import { declarationOf, START, seededRandomForTests } from "../../protocols/federation/simulation.ts";
import { isSame } from "../harness/changes.ts";
import type { Run, Scenario, Signer, Target } from "../harness/target.ts";
import { withChangedValues } from "./shared/changedValues.ts";
import { decisionSigner } from "./shared/decisionSigner.ts";

/** Up to four members, one of which may cheat, and two candidates. */
const KEYS = keysForTests(6);
const MEMBERS = [0, 1, 2, 3];
const [CANDIDATE, LATE_CANDIDATE] = [4, 5];
const keyOf = (index: number) => KEYS[index] as SigningKey;
const peerOf = (index: number) => keyOf(index).peer;

const AT = new Date(START).toISOString();
const RULES = rulesSchema.parse({ assumedCorruptFraction: 0.25 });
const newRulesOf = ({ head }: CharterChain) => ({ ...head.rules, minimumCohort: 4 });
const membersOf = ({ head }: CharterChain) => MEMBERS.slice(0, head.members.length);
const FOUNDED = CharterChain.found(keyOf(0), {
	federation: "demo",
	rules: RULES,
	declaration: declarationOf("founder"),
	createdAt: AT,
});
const { federationId } = FOUNDED;

function ticketOf(inviter: number, organization: string, validMs = 86_400_000): Ticket {
	const addresses = MEMBERS.map((index) => `/ip4/127.0.0.1/tcp/4001/p2p/${peerOf(index)}`);
	const content = {
		federation: "demo",
		federationId,
		organization,
		expiresAt: new Date(START + validMs).toISOString(),
		addresses,
	};
	return issueTicket(keyOf(inviter), content, seededRandomForTests(organization));
}

const JOINS = MEMBERS.slice(1).map((index) =>
	signChangeRequest(keyOf(index), federationId, AT, {
		kind: "join",
		ticket: ticketOf(0, `org-${index}`),
		declaration: declarationOf(`org-${index}`),
	}),
);
const SECOND_VERSION = FOUNDED.next(JOINS, AT);
const DECIDED = FOUNDED.extend(decided(FOUNDED, SECOND_VERSION, KEYS));

function chainOf(members: number, assumedCorruptFraction: number): CharterChain {
	const rules = { ...RULES, assumedCorruptFraction };
	const amendment = signChangeRequest(keyOf(0), federationId, AT, { kind: "rules", rules });
	return FOUNDED.extend(
		decided(FOUNDED, FOUNDED.next([...JOINS.slice(0, members - 1), amendment], AT), KEYS),
	);
}

const SIGNERS: readonly Signer<FederationMessage>[] = [
	decisionSigner((message) => charterSlot(federationId, "version" in message ? message.version : 0)),
	decisionSigner((message) => handoverSlot(federationId, "version" in message ? message.version : 0)),
	(request: ChangeRequest, key) =>
		signChangeRequest(key, request.federationId, request.requestedAt, request.change).signature,
	(verdict: Verdict, key) =>
		signVerdict(key, verdict.federationId, verdict.requestId, verdict.approve).signature,
	({ id, ...content }: Ticket, key) => issueTicket(key, content, () => id).signature,
	({ slot, value }: Ballot, key) => castBallot(key, slot, value).signature,
];

/** The third version as it follows from changed requests, which the leader signs again where they are its own. */
function followingFrom(chain: CharterChain, charter: Charter, leader: SigningKey): Charter {
	const changes = charter.changes.map((request) =>
		request.author === leader.peer
			? signChangeRequest(leader, request.federationId, request.requestedAt, request.change)
			: request,
	);
	try {
		return chain.successor(changes, charter.createdAt);
	} catch {
		return charter;
	}
}

/** A leader that changes its proposal keeps it consistent, and votes for the changed one. */
function amend(
	chain: CharterChain,
	changed: Envelope<FederationMessage>,
	original: Envelope<FederationMessage>,
): Envelope<FederationMessage> {
	const [now, before] = [changed.message, original.message];
	if (now.kind !== "decision" || before.kind !== "decision" || !now.proposal || !before.proposal)
		return changed;
	const leader = KEYS.find(({ peer }) => peer === changed.from) as SigningKey;
	const hasSameRequests = isSame(now.proposal.charter.changes, before.proposal.charter.changes);
	const charter = hasSameRequests ? now.proposal.charter : followingFrom(chain, now.proposal.charter, leader);
	const message = withChangedValues(
		now.message,
		[charterHash(before.proposal.charter)],
		[charterHash(charter)],
	);
	return { ...changed, message: { ...now, message, proposal: { ...now.proposal, charter } } };
}

class Federation {
	readonly simulation = new MachineSimulation<FederationMessage, never, never, FederationOutput>({
		seed: 1,
		encode: encodeFederationMessage,
		decode: decodeFederationMessage,
		runTask: (task) => task,
	});
	readonly #machines = new Map<number, Membership>();
	readonly #chain: CharterChain;
	readonly #cheaters: readonly number[];
	/** The candidate's claim to the seat of a member that is gone. */
	readonly #claim: Claim | undefined;

	constructor(
		chain: CharterChain,
		cheaters: readonly number[],
		journalOf: (index: number) => Uint8Array[] = () => [],
		claim?: Claim,
	) {
		this.#claim = claim;
		this.#chain = chain;
		this.#cheaters = cheaters;
		for (const index of KEYS.keys()) this.#add(index, journalOf(index), false);
		this.simulation.intercept(({ from, to }) => (this.#isLost(from) || this.#isLost(to) ? [] : undefined));
	}

	/** An operator's command, at a virtual time. */
	command(
		atMs: number,
		index: number,
		act: (machine: Membership, nowMs: number) => ReturnType<Membership["leave"]>,
	): void {
		this.simulation.at(atMs, () => this.simulation.perform(peerOf(index), act(this.#machine(index), atMs)));
	}

	/** @param isReached whether a node's newest charter has every change that was asked for */
	runUntil(isReached: (head: Charter) => boolean): Run<FederationMessage> {
		const { simulation } = this;
		const members = membersOf(this.#chain);
		const isDone = (index: number) => {
			if (this.#isLost(peerOf(index))) return true;

			const head = this.#machine(index).chain?.head;
			// A candidate is due a chain only once the charter names it.
			const isAdmitted = members.some((member) =>
				memberOf(this.#machine(member).chain?.head as Charter, peerOf(index)),
			);
			return head === undefined ? !isAdmitted : isReached(head);
		};
		const isOver = () => KEYS.every((_, index) => this.#cheaters.includes(index) || isDone(index));
		return {
			simulation,
			members: KEYS.map(({ peer }) => peer),
			keys: KEYS,
			signers: SIGNERS,
			amend: (changed, original) => amend(this.#chain, changed, original),
			restart: (index, isBlank) => {
				simulation.crash(peerOf(index));
				this.#add(index, isBlank ? [] : simulation.durable(peerOf(index)), !isBlank);
			},
			run: () => simulation.run({ untilMs: 600_000, until: isOver }),
			outcome: (index) => ({
				state: isDone(index) ? "done" : "running",
				results: Object.fromEntries(
					this.#machine(index)
						.chain?.links.slice(2)
						.map(({ charter }) => [`version ${charter.version}`, charter]) ?? [],
				),
				blamed: members
					.map(peerOf)
					.filter((peer) => !this.#isLost(peer))
					.filter((peer) => this.#machine(index).chain?.electorate.members.includes(peer) === false),
			}),
			isTrue: (_, { changes, rules }: Charter) =>
				changes.every((request) => this.#isWanted(request)) &&
				(isSame(rules, this.#chain.head.rules) || isSame(rules, newRulesOf(this.#chain))),
			violations: () =>
				KEYS.flatMap(({ peer }, index) =>
					!this.#cheaters.includes(index) && simulation.outputs(peer).some(({ kind }) => kind === "fork")
						? [`member ${index} saw a fork`]
						: [],
				),
		};
	}

	#isLost(peer: string): boolean {
		return peer === this.#claim?.change.grant.predecessor;
	}

	/** The policy of every organization. */
	#isWanted({ author, change }: ChangeRequest): boolean {
		if (change.kind === "rules") return isSame(change.rules, newRulesOf(this.#chain));
		if (change.kind === "join") return change.declaration.organization === "newcomer";
		if (change.kind === "succeed") return isSame(change, this.#claim?.change);
		const leaving = change.kind === "expel" ? change.peer : author;
		return this.#cheaters.some((index) => peerOf(index) === leaving);
	}

	#machine(index: number): Membership {
		return this.#machines.get(index) as Membership;
	}

	#add(index: number, writeAheads: readonly Uint8Array[], keepsChain: boolean): void {
		const { simulation } = this;
		const first = membersOf(this.#chain).includes(index) ? this.#chain : undefined;
		const machine = new Membership({
			self: keyOf(index),
			chain: keepsChain ? this.#machine(index).chain : first,
			claim: index === CANDIDATE ? this.#claim : undefined,
			policy: { autoApprove: (request) => this.#isWanted(request) },
			writeAheads,
			random: seededRandomForTests(`member ${index}`),
			unixMs: () => START + Math.floor(simulation.nowMs),
		});
		this.#machines.set(index, machine);
		simulation.add(peerOf(index), machine);
		for (const other of KEYS.keys())
			if (other !== index)
				this.command(simulation.nowMs, index, (own, nowMs) => own.linked(peerOf(other), true, nowMs));
	}
}

const NEW_RULES = newRulesOf(DECIDED);
const hasNewRules = ({ rules }: Charter) => rules.minimumCohort === NEW_RULES.minimumCohort;
const firstHonest = (cheaters: readonly number[]) =>
	MEMBERS.find((index) => !cheaters.includes(index)) as number;

/** The cheater asks for new rules, and is expelled. Members 0 and 1 get no proposal unless they ask for it. */
function expulsion(cheaters: readonly number[]): Run<FederationMessage> {
	const federation = new Federation(DECIDED, cheaters);
	const [cheater] = cheaters as [number];
	federation.simulation.intercept((envelope) => {
		if (envelope.message.kind !== "decision" || ![peerOf(0), peerOf(1)].includes(envelope.to))
			return undefined;
		const { proposal: _, ...message } = envelope.message;
		return [{ ...envelope, message }];
	});
	federation.command(100, cheater, (machine, nowMs) => machine.changeRules(NEW_RULES, nowMs));
	federation.command(3000, firstHonest(cheaters), (machine, nowMs) =>
		machine.expel(peerOf(cheater), "cheats", nowMs),
	);
	return federation.runUntil((head) => memberOf(head, peerOf(cheater)) === undefined);
}

/** The cheater asks for new rules, and so does an honest member later. */
function motion(cheaters: readonly number[], chain = DECIDED): Run<FederationMessage> {
	const federation = new Federation(chain, cheaters);
	const rules = newRulesOf(chain);
	federation.command(100, cheaters[0] as number, (machine, nowMs) => machine.changeRules(rules, nowMs));
	federation.command(3000, firstHonest(cheaters), (machine, nowMs) => machine.changeRules(rules, nowMs));
	return federation.runUntil(hasNewRules);
}

/** A candidate joins while the last member is cut off, the rules change, and another candidate shows an expired ticket. */
function join(cheaters: readonly number[], chain = DECIDED): Run<FederationMessage> {
	const federation = new Federation(chain, cheaters);
	const last = peerOf(chain.head.members.length - 1);
	const inviter = cheaters.find((index) => MEMBERS.includes(index)) ?? 0;
	const ticket = ticketOf(inviter, "newcomer");
	const expiring = ticketOf(inviter, "late", 100);
	federation.simulation.intercept(({ to }, nowMs) => (to === last && nowMs < 2500 ? [] : undefined));
	federation.command(100, CANDIDATE, (machine, nowMs) =>
		machine.requestJoin(ticket, declarationOf("newcomer"), nowMs),
	);
	federation.command(100, LATE_CANDIDATE, (machine, nowMs) =>
		machine.requestJoin(expiring, declarationOf("late"), nowMs),
	);
	federation.command(3000, firstHonest(cheaters), (machine, nowMs) =>
		machine.changeRules(newRulesOf(chain), nowMs),
	);
	const needsCandidate = !cheaters.includes(CANDIDATE);
	return federation.runUntil(
		(head) => hasNewRules(head) && (!needsCandidate || memberOf(head, peerOf(CANDIDATE)) !== undefined),
	);
}

/** Where the quorum is everybody, the last member has lost its disk, and the candidate claims its seat. */
function handover(cheaters: readonly number[], chain: CharterChain): Run<FederationMessage> {
	const members = membersOf(chain);
	const lost = members.length - 1;
	const grant = signGrant(keyOf(lost), 2, { federationId, successor: peerOf(CANDIDATE) });
	const claim = {
		federationId,
		change: { kind: "succeed", grant, declaration: declarationOf(`org-${lost}`) },
		head: chain.links.at(-1)!,
		peers: members.slice(0, lost).map(peerOf),
	} as const;
	return new Federation(chain, cheaters, undefined, claim).runUntil(
		(head) => memberOf(head, peerOf(CANDIDATE)) !== undefined,
	);
}

const leaderOf = (chain: CharterChain, turn = 0) =>
	KEYS.findIndex(({ peer }) => peer === leadersOf(chain)[turn]);
const eachOf = (indices: readonly number[]) => indices.map((index) => [index]);

/** An amendment with a cheating leader, and an admission by a cheating inviter that does not lead. */
function among(
	size: string,
	chain: CharterChain,
	guarantees: "result" | "safety",
): Scenario<FederationMessage>[] {
	return [
		{
			name: `motion-${size}`,
			coalitions: [[leaderOf(chain)]],
			guarantees,
			start: (cheaters) => motion(cheaters, chain),
		},
		{
			name: `join-${size}`,
			coalitions: [[leaderOf(chain, 1)]],
			guarantees,
			start: (cheaters) => join(cheaters, chain),
		},
	];
}

const scenarios: Scenario<FederationMessage>[] = [
	{ name: "motion", coalitions: [[leaderOf(DECIDED)]], guarantees: "result", start: motion },
	{ name: "expulsion", coalitions: eachOf(MEMBERS), guarantees: "result", start: expulsion },
	{ name: "join", coalitions: eachOf([1, 2, 3, CANDIDATE]), guarantees: "result", start: join },
	// Where the quorum is everybody, the cheater can block a change.
	...among("two", chainOf(2, 0.2), "safety"),
	// With the default fraction, two quorums of three members may share only the cheater.
	...among("three", chainOf(3, 1 / 3), "safety"),
	{
		name: "handover-three",
		coalitions: [[0], [CANDIDATE]],
		guarantees: "safety",
		start: (cheaters) => handover(cheaters, chainOf(3, 1 / 3)),
	},
	...among("four-default", chainOf(4, 0.2), "result"),
];

const LOST_KEY = "The grant is that of the lost member.";

export const target: Target<FederationMessage> = {
	machines: ["federation/membership.ts"],
	schemas: [federationMessageSchema],
	unsigned: {
		"chain.links[].charter.changes[].signature": "The requests are those of other members.",
		"consent.request.signature": "The request is the successor's.",
		"consent.request.change.grant.signature": LOST_KEY,
		"request.request.change.grant.signature": LOST_KEY,
		"chain.links[].charter.changes[].change.grant.signature": LOST_KEY,
	},
	deadlineMs: CHARTER_PATIENCE_MS,
	sampledRuns: 40,
	scenarios,
};
