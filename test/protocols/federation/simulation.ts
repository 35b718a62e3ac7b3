/** A small simulated network of membership machines under virtual time, from a seed. */
import { createHash } from "node:crypto";
import { expect } from "vitest";
import { type SigningKey, signingKeyFromSeed } from "#crypto/primitives/identity.ts";
import type { Effects, Fault, PeerId } from "#protocols/contract.ts";
import { type Statement, signStatement } from "#protocols/decision/index.ts";
import {
	type ChangeRequest,
	CharterChain,
	type Claim,
	charterHashText,
	charterSlot,
	type Declaration,
	decodeFederationMessage,
	encodeFederationMessage,
	type FederationMessage,
	type FederationOutput,
	Membership,
	parseTicket,
	rulesSchema,
} from "#protocols/federation/index.ts";
import type { Proposal } from "#protocols/federation/version/proposal.ts";
import { decodeWriteAhead } from "#protocols/federation/writeAhead.ts";

export const START = Date.parse("2030-01-01T00:00:00Z");

/** Deterministic bytes; in tests only. */
export function seededRandomForTests(seed: string): (length: number) => Uint8Array {
	let counter = 0;
	return (length) => {
		const bytes = new Uint8Array(length);
		for (let at = 0; at < length; at += 32) {
			const block = createHash("sha256").update(`${seed}/${counter++}`).digest();
			bytes.set(block.subarray(0, Math.min(32, length - at)), at);
		}
		return bytes;
	};
}

export function keyFor(name: string): SigningKey {
	return signingKeyFromSeed(Uint8Array.from(createHash("sha256").update(name).digest()));
}

export function declarationOf(organization: string): Declaration {
	return {
		organization,
		declared: { records: 100, software: "althing/0.1.0" },
		addresses: ["/ip4/127.0.0.1/tcp/4001"],
	};
}

export interface Node {
	readonly name: string;
	readonly key: SigningKey;
	machine: Membership;
	online: boolean;
	readonly writeAheads: Uint8Array[];
	chain: CharterChain | undefined;
	claim?: Claim;
	readonly outputs: FederationOutput[];
	readonly faults: Fault[];
	/** How far its wall clock is off, in ms. */
	clockErrorMs: number;
	readonly linked: Set<PeerId>;
}

export const versionOf = (node: Node) => node.machine.chain?.head.version ?? 0;

/** All know the same versions, as far as they know them. */
export function expectOneChain(nodes: readonly Node[]): void {
	const length = Math.max(...nodes.map(versionOf));
	for (let version = 1; version <= length; version++) {
		const hashes = nodes.flatMap(({ machine }) => {
			const charter = machine.chain?.at(version);
			return charter === undefined ? [] : [charterHashText(charter)];
		});
		expect(new Set(hashes).size).toBe(1);
	}
}

/** In no iteration of any version two votes, nor a skip beside a final statement. */
export function expectNoContradiction({ writeAheads }: Node): void {
	const signed = new Set<string>();
	for (const record of writeAheads.map(decodeWriteAhead)) {
		if (record.kind !== "decision" || !("statement" in record.kept)) continue;
		const { kind, iteration } = record.kept.statement;
		const place = `${record.version}/${iteration}`;
		expect(signed).not.toContain(`${place} ${kind}`);
		if (kind !== "vote") expect(signed).not.toContain(`${place} ${kind === "skip" ? "final" : "skip"}`);
		signed.add(`${place} ${kind}`);
	}
}

/** What a corrupt member says in the decision on the next version. */
export function say(
	net: Simulation,
	from: Node,
	to: readonly Node[],
	statement: Statement,
	proposal?: Proposal,
): void {
	const chain = (to[0] as Node).machine.chain as CharterChain;
	const version = chain.head.version + 1;
	const signed = signStatement(from.key, charterSlot(chain.federationId, version), statement);
	const message = { iteration: 0, asks: false, statements: [signed], certificates: [] };
	for (const node of to)
		net.send(from.key.peer, node.key.peer, {
			kind: "decision",
			version,
			message,
			...(proposal && { proposal }),
		});
}

type Event = { readonly at: number; readonly order: number; readonly run: () => void };
type Step = Effects<FederationMessage, never, FederationOutput, Uint8Array>;

export class Simulation {
	readonly nodes = new Map<PeerId, Node>();
	nowMs = 0;
	/** Probability that a message is lost. */
	loss = 0;
	/** Sees every message on its way; returns what arrives instead (undefined: nothing). */
	intercept: (from: PeerId, to: PeerId, message: FederationMessage) => FederationMessage | undefined = (
		_f,
		_t,
		m,
	) => m;
	/** Which requests members approve by themselves. */
	autoApprove: (node: Node, request: ChangeRequest) => boolean = () => true;
	/** Who can reach whom, besides being online. */
	reaches: (a: Node, b: Node) => boolean = () => true;
	sent = 0;
	readonly #random: (length: number) => Uint8Array;
	readonly #timers = new Map<string, number>();
	#events: Event[] = [];
	#order = 0;

	constructor(seed: string) {
		this.#random = seededRandomForTests(seed);
	}

	/** A federation that already has these members, its founder first; everybody online. */
	found(names: readonly string[], assumedCorruptFraction = 0.2): Node[] {
		const founder = this.addNode(names[0] as string);
		founder.chain = CharterChain.found(founder.key, {
			federation: "demo",
			rules: rulesSchema.parse({ assumedCorruptFraction }),
			declaration: declarationOf(founder.name),
			createdAt: new Date(START).toISOString(),
		});
		this.start(founder);
		for (const name of names.slice(1)) {
			const node = this.addNode(name);
			this.start(node);
			this.join(node, this.invite(founder, name));
			this.run(60_000);
			if (node.machine.chain === undefined) throw new Error(`${name} did not join`);
		}
		return [...this.nodes.values()];
	}

	addNode(name: string): Node {
		const node = {
			name,
			key: keyFor(name),
			online: true,
			writeAheads: [],
			chain: undefined,
			outputs: [],
			faults: [],
			clockErrorMs: 0,
			linked: new Set(),
		} as unknown as Node;
		this.nodes.set(node.key.peer, node);
		return node;
	}

	/** Starts or restarts a node with nothing but what it persisted. */
	start(node: Node): void {
		node.online = true;
		node.machine = new Membership({
			self: node.key,
			chain: node.chain,
			claim: node.claim,
			policy: { autoApprove: (request) => this.autoApprove(node, request) },
			writeAheads: [...node.writeAheads],
			random: this.#random,
			unixMs: () => START + this.nowMs + node.clockErrorMs,
		});
		node.linked.clear();
		this.do(node, node.machine.start(this.nowMs));
		this.#updateLinks();
	}

	invite(by: Node, organization: string, expiresInMs = 24 * 3_600_000): string {
		const addresses = ["/ip4/127.0.0.1/tcp/4001"];
		return by.machine.invite({ organization, expiresInMs, addresses }, this.nowMs).text;
	}

	join(node: Node, ticket: string): void {
		this.do(node, node.machine.requestJoin(parseTicket(ticket), declarationOf(node.name), this.nowMs));
	}

	/** Carries out the effects of a step of a node. */
	do(node: Node, effects: Step): void {
		node.writeAheads.push(...(effects.persist ?? []));
		node.faults.push(...(effects.faults ?? []));
		for (const output of effects.output ?? []) {
			node.outputs.push(output);
			if (output.kind === "charter") node.chain = output.chain;
		}
		for (const { to, message } of effects.send ?? []) this.send(node.key.peer, to, message);
		for (const { id, afterMs } of effects.setTimer ?? []) {
			const key = `${node.key.peer} ${id}`;
			const generation = (this.#timers.get(key) ?? 0) + 1;
			this.#timers.set(key, generation);
			if (afterMs === null) continue;
			const { machine } = node;
			this.#at(afterMs, () => {
				if (this.#timers.get(key) !== generation || !node.online || node.machine !== machine) return;
				this.do(node, machine.expired(id, this.nowMs));
			});
		}
	}

	/** Sends through the wire encoding, with a random delay and perhaps a loss. */
	send(from: PeerId, to: PeerId, original: FederationMessage): void {
		this.sent++;
		const message = this.intercept(from, to, original);
		const [delay = 0, luck = 0] = this.#random(2);
		if (message === undefined || luck / 256 < this.loss) return;
		const wire = encodeFederationMessage(message);
		this.#at(5 + delay, () => {
			const [sender, node] = [this.nodes.get(from), this.nodes.get(to)];
			if (sender === undefined || node === undefined || !this.#isLinked(sender, node)) return;
			this.do(node, node.machine.receive(from, decodeFederationMessage(wire), this.nowMs));
		});
	}

	/** Lets virtual time pass. */
	run(durationMs: number): void {
		const end = this.nowMs + durationMs;
		for (let steps = 0; steps < 200_000; steps++) {
			this.#updateLinks();
			this.#events.sort((a, b) => a.at - b.at || a.order - b.order);
			const next = this.#events[0];
			if (next === undefined || next.at > end) {
				this.nowMs = end;
				return;
			}
			this.#events.shift();
			this.nowMs = next.at;
			next.run();
		}
		throw new Error("the simulation does not come to rest");
	}

	#isLinked(a: Node, b: Node): boolean {
		return a.online && b.online && a !== b && this.reaches(a, b);
	}

	/** Tells nodes of links that came up or went since, as their network would. */
	#updateLinks(): void {
		const nodes = [...this.nodes.values()].filter(({ machine }) => machine !== undefined);
		for (const node of nodes.filter(({ online }) => online))
			for (const other of nodes) {
				const { peer } = other.key;
				const isUp = this.#isLinked(node, other);
				if (isUp === node.linked.has(peer)) continue;
				if (isUp) node.linked.add(peer);
				else node.linked.delete(peer);
				this.do(node, node.machine.linked(peer, isUp, this.nowMs));
			}
	}

	#at(afterMs: number, run: () => void): void {
		this.#events.push({ at: this.nowMs + afterMs, order: this.#order++, run });
	}
}
