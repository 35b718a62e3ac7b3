/** Tracks what each peer's hello says about its build, and reports which side must upgrade. */
import { isDeepStrictEqual } from "node:util";
import type { PeerId } from "#crypto/primitives/identity.ts";
import type { PeerRelease, UpgradeNeeded, Versions } from "../../port.ts";
import { upgradeNotes } from "../../upgrades.ts";
import type { NetworkLog } from "../options.ts";
import type { Hello, SpokenVersion } from "./hello.ts";

interface Deps {
	readonly ours: SpokenVersion & Pick<Hello, "fastRounds">;
	readonly log: NetworkLog;
	readonly nameOf: (peer: PeerId) => string;
}

export class PeerVersions implements Versions {
	readonly #deps: Deps;
	readonly #heard = new Map<PeerId, PeerRelease>();

	constructor(deps: Deps) {
		this.#deps = deps;
	}

	/** What this node's hello states. */
	get announced(): Deps["ours"] {
		return this.#deps.ours;
	}

	/** Records a peer's hello. Warns of another protocol version, once for each build. */
	heard(peer: PeerId, said: SpokenVersion & Partial<Pick<Hello, "fastRounds">>): void {
		const { log, nameOf } = this.#deps;
		const { softwareVersion: software, build, protocolVersion, fastRounds } = said;
		const release = { software, build, protocolVersion, fastRounds, upgrade: this.#findUpgrade(said) };
		if (isDeepStrictEqual(release, this.#heard.get(peer))) return;

		this.#heard.set(peer, release);
		for (const note of upgradeNotes([{ name: nameOf(peer), upgrade: release.upgrade }]))
			log.warn({ peer, code: "network.version_mismatch", software, protocolVersion }, note);
	}

	#findUpgrade({ protocolVersion, softwareVersion }: SpokenVersion): UpgradeNeeded | undefined {
		const { ours } = this.#deps;
		if (protocolVersion === ours.protocolVersion) return undefined;
		if (protocolVersion > ours.protocolVersion) return { who: "self", to: softwareVersion };
		return { who: "peer", to: ours.softwareVersion };
	}

	of(peer: PeerId): PeerRelease {
		return this.#heard.get(peer) ?? {};
	}

	allowsFastRounds(peer: PeerId): boolean {
		return this.#deps.ours.fastRounds && this.of(peer).fastRounds === true;
	}

	forget(peer: PeerId): void {
		this.#heard.delete(peer);
	}
}
