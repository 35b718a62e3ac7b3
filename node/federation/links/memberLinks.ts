/** Keeps this node linked to every member that some member can reach, and knows which pairs have no direct link. */
import type { PeerId } from "#crypto/primitives/identity.ts";
import type { BrokenLink, CarriedLinkView } from "../../api/federation/links.ts";
import type { Network } from "../../network/port.ts";
import { describeBrokenLink, findBrokenPairs } from "./brokenLinks.ts";
import { DetourPolicy } from "./detourPolicy.ts";
import { type LinkReport, LinkReports } from "./linkReports.ts";

/** A link is reported as missing after this long, so that a restart or a quick detour causes no report. */
const MISSING_MS = 10_000;
const REVIEW_MS = 2_000;
/**
 * A member's silence about a peer shows that it reaches that peer only once it has had time to say otherwise. It needs up
 * to 45 s to notice that a peer has gone silent.
 */
const SILENT_PEER_MS = 60_000;
/** The time that a member gets after its return to link to the others, and to report those that it cannot reach. */
const SETTLE_MS = 2 * MISSING_MS;

interface MemberLinksDeps {
	readonly network: Pick<Network, "self" | "detours" | "peers" | "onPeerChange" | "send" | "onMessage"> & {
		reportFault(peer: PeerId, code: string): void;
	};
	readonly members: () => readonly { readonly peer: PeerId; readonly organization: string }[];
	/** Monotonic. */
	readonly nowMs: () => number;
}

export class MemberLinks {
	readonly #deps: MemberLinksDeps;
	readonly #policy: DetourPolicy;
	readonly #reports: LinkReports;
	readonly #unsubscribe: () => void;
	#timer: NodeJS.Timeout | undefined;
	#isStopped = false;

	constructor(deps: MemberLinksDeps) {
		const { network, nowMs } = deps;
		this.#deps = deps;
		this.#policy = new DetourPolicy({ network, nowMs, reportOf: (peer) => this.#reports.of(peer) });
		this.#reports = new LinkReports({
			network,
			nowMs,
			onReport: () => this.#policy.hurry(),
			onFault: (peer, code) => network.reportFault(peer, code),
		});
		this.#unsubscribe = network.onPeerChange((peer, isConnected) => {
			if (!isConnected) this.#reports.forget(peer);
			this.#policy.peerChanged(peer, isConnected);
			this.#scheduleReview();
		});
		this.charterChanged();
	}

	charterChanged(): void {
		if (this.#isStopped) return;
		this.#policy.follow(this.#deps.members().map(({ peer }) => peer));
		this.#scheduleReview();
	}

	stop(): void {
		this.#isStopped = true;
		clearTimeout(this.#timer);
		this.#unsubscribe();
		this.#reports.stop();
		this.#policy.follow([]);
	}

	/** Returns the pairs of running members that have no direct link, as far as this node knows. */
	broken(): BrokenLink[] {
		const { network, members, nowMs } = this.#deps;
		const linked = [...this.#policy.states()].filter(([, { kind }]) => kind !== "down");
		const names = new Map(members().map(({ peer, organization }) => [peer, organization]));
		const pairs = findBrokenPairs({
			self: network.self,
			members: new Set(names.keys()),
			own: this.#ownReport(MISSING_MS),
			longMissing: this.#ownReport(SILENT_PEER_MS).missing,
			linked: new Map(
				linked.map(([peer, { sinceMs }]) => [
					peer,
					{
						report: this.#reports.of(peer),
						missed: this.#reports.listMissed(peer, SETTLE_MS),
						isSettled: nowMs() - sinceMs >= SETTLE_MS,
					},
				]),
			),
		});
		return pairs.map((pair) => describeBrokenLink(pair, network.self, (peer) => names.get(peer) ?? peer));
	}

	/** Returns the pairs that this node relays for. Each end of a pair may have opened a circuit. */
	carried(): CarriedLinkView[] {
		const { network, members } = this.#deps;
		const byPair = Map.groupBy(network.detours?.carried() ?? [], ({ pair }) => pair.toSorted().join());
		return [...byPair.values()].map((circuits) => ({
			pair: members().flatMap(({ peer, organization }) =>
				circuits[0]?.pair.includes(peer) ? [{ peer, organization }] : [],
			),
			sizeBytes: circuits.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0),
		}));
	}

	#ownReport(missingMs: number): LinkReport {
		const states = [...this.#policy.states()];
		const nowMs = this.#deps.nowMs();
		return {
			missing: states.flatMap(([peer, { kind, sinceMs }]) =>
				kind === "down" && nowMs - sinceMs >= missingMs ? [peer] : [],
			),
			relayed: states.flatMap(([peer, { via }]) => (via === undefined ? [] : [{ peer, via }])),
		};
	}

	#scheduleReview(): void {
		this.#timer ??= setTimeout(() => this.#review(), REVIEW_MS).unref();
	}

	#review(): void {
		this.#timer = undefined;
		const states = [...this.#policy.states()];
		const readers = states.flatMap(([peer, { kind }]) => (kind !== "down" ? [peer] : []));
		const isBusy = this.#reports.publish(this.#ownReport(MISSING_MS), readers);
		if (isBusy || states.some(([, { kind }]) => kind === "down")) this.#scheduleReview();
	}
}
