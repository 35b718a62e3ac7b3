/** Tracks the versions of peers and reports which side must upgrade. */
import type { PeerId } from "../../../../crypto/primitives/identity.ts";
import type { PeerState } from "../../port.ts";
import { upgradeNotes } from "../../upgrades.ts";
import type { NetworkLog } from "../options.ts";

/** The version fields that every hello contains. */
export interface SpokenVersion {
	readonly protocolVersion: number;
	/** The name and version of the peer's software, e.g. `althing 0.2.0`. */
	readonly softwareVersion: string;
}

/** Records each peer's reported version and determines which side must upgrade. */
export class PeerVersions {
	readonly #ours: SpokenVersion;
	readonly #log: NetworkLog;
	readonly #nameOf: (peer: PeerId) => string;
	readonly #said = new Map<PeerId, SpokenVersion>();

	constructor(ours: SpokenVersion, log: NetworkLog, nameOf: (peer: PeerId) => string) {
		this.#ours = ours;
		this.#log = log;
		this.#nameOf = nameOf;
	}

	/** Records a peer's version, and warns if it is new and incompatible. */
	heard(peer: PeerId, { protocolVersion, softwareVersion }: SpokenVersion): void {
		const before = this.#said.get(peer);
		this.#said.set(peer, { protocolVersion, softwareVersion });
		if (before?.protocolVersion === protocolVersion && before.softwareVersion === softwareVersion) return;
		const [note] = upgradeNotes([{ name: this.#nameOf(peer), upgrade: this.of(peer).upgrade }]);
		if (note === undefined) return;
		const facts = { peer, code: "network.version_mismatch", software: softwareVersion, protocolVersion };
		this.#log.warn(facts, note);
	}

	of(peer: PeerId): Pick<PeerState, "software" | "upgrade"> {
		const theirs = this.#said.get(peer);
		if (theirs === undefined) return {};
		const software = theirs.softwareVersion;
		const lead = theirs.protocolVersion - this.#ours.protocolVersion;
		if (lead === 0) return { software };
		return {
			software,
			upgrade: lead > 0 ? { who: "self", to: software } : { who: "peer", to: this.#ours.softwareVersion },
		};
	}

	forget(peer: PeerId): void {
		this.#said.delete(peer);
	}
}
