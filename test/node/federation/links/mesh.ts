/** Members whose links follow a table of broken paths, on fake timers. Only the policy above the network is real. */
import { vi } from "vitest";
import { MemberLinks } from "#node/federation/links/memberLinks.ts";
import type { Network } from "#node/network/port.ts";
import { peerOf } from "../../network/fixtures.ts";

type Handler = Parameters<Network["onMessage"]>[1];

const key = (one: string, other: string): string => [one, other].sort().join("");

/** Members are named by single letters. */
export class Mesh {
	readonly nodes = new Map<string, MemberLinks>();
	/** The members that do not relay. */
	readonly refusing = new Set<string>();
	readonly faults: string[] = [];
	readonly asked: string[] = [];
	readonly sent: string[] = [];
	readonly #names: string[];
	readonly #broken = new Set<string>();
	/** `direct`, or the carrier of each link. */
	readonly #paths = new Map<string, string>();
	readonly #observers = new Map<string, (peer: string, isConnected: boolean) => void>();
	readonly #handlers = new Map<string, Handler>();

	constructor(names: string, { broken = [] as string[] } = {}) {
		this.#names = [...names];
		for (const [one, other] of broken) this.#broken.add(key(one!, other!));
		for (const name of names) this.nodes.set(name, this.#start(name));
		this.#redial();
	}

	path(pair: string): string {
		return this.#paths.get(key(pair[0]!, pair[1]!)) ?? "down";
	}

	/** Returns the broken links that a member knows, as `ab` or `ab via c`. */
	named(at: string): string[] {
		return this.nodes
			.get(at)!
			.broken()
			.map(({ pair, via }) => {
				const ends = key(pair[0]!.organization, pair[1]!.organization);
				return via === undefined ? ends : `${ends} via ${via.organization}`;
			})
			.sort();
	}

	cut(...pairs: string[]): void {
		for (const pair of pairs) {
			this.#broken.add(key(pair[0]!, pair[1]!));
			if (this.path(pair) === "direct") this.drop(pair);
		}
	}

	repair(...pairs: string[]): void {
		for (const pair of pairs) this.#broken.delete(key(pair[0]!, pair[1]!));
		this.#redial();
	}

	/** Closes a link and those that run over it. An unbroken path is redialed. */
	drop(pair: string): void {
		const [one, other] = [...pair] as [string, string];
		if (!this.#paths.delete(key(one, other))) return;
		this.#tell(one, other, false);
		for (const [ends, via] of [...this.#paths])
			if ([...ends].some((end) => key(end, via) === key(one, other))) this.drop(ends);
		setTimeout(() => this.#redial(), 200);
	}

	deliver(from: string, to: string, body: Uint8Array): void {
		void this.#handlers.get(to)?.(peerOf(from), "links", { body });
	}

	async pass(seconds: number): Promise<void> {
		await vi.advanceTimersByTimeAsync(seconds * 1000);
	}

	#redial(): void {
		for (const one of this.#names)
			for (const other of this.#names)
				if (one < other && this.path(one + other) === "down" && !this.#broken.has(key(one, other)))
					this.#link(one, other, "direct");
	}

	#link(one: string, other: string, path: string): void {
		if (this.path(one + other) === path) return;
		this.drop(one + other);
		this.#paths.set(key(one, other), path);
		this.#tell(one, other, true);
	}

	#tell(one: string, other: string, isConnected: boolean): void {
		this.#observers.get(one)?.(peerOf(other), isConnected);
		this.#observers.get(other)?.(peerOf(one), isConnected);
	}

	#start(self: string): MemberLinks {
		const members = this.#names.map((name) => ({ peer: peerOf(name), organization: name }));
		const nameOf = (peer: string): string => members.find((one) => one.peer === peer)!.organization;
		const dial = () => new Promise((resolve) => setTimeout(resolve, 500));
		const network: ConstructorParameters<typeof MemberLinks>[0]["network"] = {
			self: peerOf(self),
			peers: () =>
				members.map(({ peer, organization }) => {
					const path = this.path(self + organization);
					const via = members.find((one) => one.organization === path)?.peer;
					return { peer, connected: path !== "down", via, addresses: [], bytesIn: 0, bytesOut: 0 };
				}),
			onPeerChange: (handler) => {
				this.#observers.set(self, handler);
				return () => this.#observers.delete(self);
			},
			onMessage: (_, handler) => {
				this.#handlers.set(self, handler);
				return () => this.#handlers.delete(self);
			},
			send: async (to, _, { body }) => {
				this.sent.push(self + nameOf(to));
				this.deliver(self, nameOf(to), body);
			},
			reportFault: (peer, code) => this.faults.push(`${nameOf(peer)} ${code}`),
			detours: {
				linkThrough: async (peer, via, signal) => {
					const [to, carrier] = [nameOf(peer), nameOf(via)];
					this.asked.push(carrier);
					await dial();
					signal?.throwIfAborted();
					const hasLegs = this.path(self + carrier) === "direct" && this.path(carrier + to) !== "down";
					if (!hasLegs || this.refusing.has(carrier)) throw new Error("refused");
					this.#link(self, to, carrier);
				},
				linkDirectly: async (peer) => {
					await dial();
					if (this.#broken.has(key(self, nameOf(peer)))) return false;
					this.#link(self, nameOf(peer), "direct");
					return true;
				},
				carried: () => [],
			},
		};
		return new MemberLinks({ network, members: () => members, nowMs: () => performance.now() });
	}
}
