/** Tracks what each peer speaks, reports which side must upgrade, and excuses the messages of newer peers. */
import type { PeerId } from "#crypto/primitives/identity.ts";
import {
	commonVersion,
	isAheadOf,
	lackedBy,
	newestOf,
	OPTIONAL_CAPABILITIES,
	type OptionalCapability,
} from "#protocols/version.ts";
import type { PeerRelease, Versions } from "../../port.ts";
import { buildText, upgradeNotes } from "../../upgrades.ts";
import { TokenBucket } from "../limits/tokenBucket.ts";
import type { NetworkLog } from "../options.ts";
import type { SpokenVersion } from "./hello.ts";

/** An honest member sends only what this node announced, so anything else is rare. Past this rate it is a flood. */
const EXCUSED_PER_SECOND = 20;
const EXCUSED_AT_ONCE = 500;

interface Deps {
	/** All that this build speaks. Peers are compared with it, so that a withheld capability makes none of them newer. */
	readonly ours: SpokenVersion;
	readonly withheld?: readonly OptionalCapability[] | undefined;
	readonly log: NetworkLog;
	readonly nameOf: (peer: PeerId) => string;
	readonly nowMs: () => number;
}

interface Heard {
	readonly said: SpokenVersion;
	/** Computed once for each hello, because every message asks for it. */
	readonly release: PeerRelease;
	/** Kept across hellos, so that a new hello does not refill it. */
	readonly excused: TokenBucket;
	sentUnread: boolean;
}

export class PeerVersions implements Versions {
	readonly #deps: Deps;
	readonly #heard = new Map<PeerId, Heard>();

	constructor(deps: Deps) {
		this.#deps = deps;
	}

	get withheld(): readonly OptionalCapability[] {
		return this.#deps.withheld ?? [];
	}

	/** What this node's hello states. */
	get announced(): SpokenVersion {
		const { ours } = this.#deps;
		return { ...ours, capabilities: without(ours.capabilities, this.withheld) };
	}

	/** Records a peer's hello, and warns if its release is new and incompatible. */
	heard(peer: PeerId, said: SpokenVersion): void {
		const { log, nameOf, nowMs } = this.#deps;
		const before = this.#heard.get(peer);
		const isSame = before !== undefined && releaseKey(before.said) === releaseKey(said);
		const excused = before?.excused ?? new TokenBucket(EXCUSED_PER_SECOND, EXCUSED_AT_ONCE, nowMs());
		this.#heard.set(peer, {
			said,
			release: this.#compare(said),
			excused,
			sentUnread: isSame && before.sentUnread,
		});
		if (isSame) return;
		const [note] = upgradeNotes([{ name: nameOf(peer), upgrade: this.of(peer).upgrade }]);
		if (note === undefined) return;
		const { softwareVersion: software, protocolVersion } = said;
		log.warn({ peer, code: "network.version_mismatch", software, protocolVersion }, note);
	}

	of(peer: PeerId): PeerRelease {
		const heard = this.#heard.get(peer);
		if (heard === undefined) return {};
		const { release, sentUnread } = heard;
		return sentUnread && release.upgrade === undefined ? { ...release, sentUnread } : release;
	}

	#compare(said: SpokenVersion): PeerRelease {
		const { ours } = this.#deps;
		const { softwareVersion: software, build, capabilities = [] } = said;
		const named = { software, ...(build !== undefined && { build }), capabilities };
		const protocolVersion = commonVersion(said, ours);
		if (protocolVersion === undefined) {
			const isNewer = newestOf(said) > newestOf(ours);
			const upgrade = {
				who: isNewer ? "self" : "peer",
				to: isNewer ? software : ours.softwareVersion,
			} as const;
			return { ...named, upgrade };
		}
		return {
			...named,
			protocolVersion,
			lacks: lackedBy(said, without(ours.capabilities, OPTIONAL_CAPABILITIES)),
			lackedHere: lackedBy(ours, capabilities),
		};
	}

	excuses(peer: PeerId): boolean {
		const { log, nameOf, nowMs, ours } = this.#deps;
		const heard = this.#heard.get(peer);
		if (heard === undefined || !isAheadOf(heard.said, ours) || !heard.excused.take(1, nowMs())) return false;
		if (!heard.sentUnread) {
			const message = `${nameOf(peer)} runs ${buildText(this.of(peer))} and sent a message that this build cannot read. This node must upgrade to read it.`;
			log.warn({ peer, code: "network.newer_message" }, message);
		}
		heard.sentUnread = true;
		return true;
	}

	forget(peer: PeerId): void {
		this.#heard.delete(peer);
	}
}

function without(names: readonly string[] | undefined, omitted: readonly string[]): string[] {
	return (names ?? []).filter((name) => !omitted.includes(name));
}

function releaseKey({ protocolVersion, softwareVersion, build }: SpokenVersion): string {
	return `${protocolVersion} ${softwareVersion} ${build}`;
}
