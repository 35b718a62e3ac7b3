/**
 * Provides the random beacon of a job's start: from the federation's key if the start names one, and
 * otherwise from a hash of the participants' nonces. A drawn beacon is stored, because the federation may
 * have another key when the job resumes.
 */
import { z } from "zod";
import { fromHex, toHex } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import { type JobStart, startBeacon } from "#protocols/agreement/index.ts";
import { defineCollection } from "../../store/collection.ts";
import type { Collection, Store } from "../../store/index.ts";
import type { JobBeacons } from "../../threshold/requests/jobBeacons.ts";
import { awayAmong, type OutOfReach, type RunSurroundings } from "../runs/run.ts";

const drawnSchema = z.strictObject({ beacon: z.string().regex(/^[0-9a-f]{64}$/) });
const START_BEACONS = defineCollection("start-beacons", drawnSchema, "discard");
/** Connected holders answer within a few round trips. */
const OVERDUE_MS = 30_000;

export class StartBeacons {
	readonly #stored: Collection<z.infer<typeof drawnSchema>>;
	readonly #beacons: JobBeacons | undefined;
	readonly #stopping = new AbortController();

	constructor(store: Pick<Store, "collection">, beacons: JobBeacons | undefined) {
		this.#stored = store.collection(START_BEACONS);
		this.#beacons = beacons;
	}

	/**
	 * Returns the beacon, waiting until enough key holders are connected.
	 * @param start the job's first start
	 * @throws AlthingError `keys.other_key`, `keys.none`
	 */
	async draw(start: JobStart): Promise<Uint8Array> {
		const { jobId, beaconKey } = start;
		if (beaconKey === undefined) return startBeacon(start);
		const known = await this.#stored.get(jobId);
		if (known !== undefined) return fromHex(known.beacon);
		if (this.#beacons === undefined)
			throw new AlthingError(
				"keys.none",
				"the job's beacon requires a federation key, and this node has none",
			);
		const beacon = await this.#beacons.draw({ jobId }, beaconKey, this.#stopping.signal);
		await this.#stored.put(jobId, { beacon: toHex(beacon) });
		return beacon;
	}

	/** Cancels pending draws. */
	stop(): void {
		this.#stopping.abort(new AlthingError("lifecycle.stopping", "The node is stopping."));
	}
}

interface Drawing {
	readonly elapsedMs: number;
	/** The time since a member last connected. */
	readonly linkedForMs: number;
	/** The current members. Any other holder has left, perhaps before the job was proposed, and cannot come back. */
	readonly members: readonly PeerId[];
	/** The marked members that are not told of the job, and so give no share. */
	readonly bystanders: readonly PeerId[];
}

/** Returns the key holders or the shares that a start's beacon lacks, if it cannot be drawn. */
export function checkKeyHolders(
	node: Pick<RunSurroundings, "beacons" | "network" | "self">,
	{ elapsedMs, linkedForMs, members, bystanders }: Drawing,
): OutOfReach | undefined {
	if (node.beacons?.holding === undefined) return undefined;
	const needed = node.beacons.holding.threshold;
	const holders = node.beacons.holding.holders.filter((peer) => !bystanders.includes(peer));
	const away = awayAmong(holders, node);
	const absent = away.filter((peer) => members.includes(peer));
	const connected = holders.length - away.length;
	const missingShares = {
		away: [],
		needed,
		lacksShares: true,
		reason: describeMissingShares(needed),
	} as const;

	if (elapsedMs >= OVERDUE_MS && connected + absent.length < needed) return missingShares;
	if (connected < needed) {
		const reason = `${connected} of the ${holders.length} holders of the federation's key are connected, and ${needed} are needed to draw the job's random seed; the job resumes automatically`;
		return { away: absent, needed, reason };
	}
	if (elapsedMs < OVERDUE_MS) return undefined;
	// A holder that has just returned needs time to answer, however long the draw has waited for it.
	if (absent.length === 0) return linkedForMs < OVERDUE_MS ? undefined : missingShares;

	// A connected holder cannot help if it has missed the resharing of the key.
	const reason = `the job's random seed needs ${needed} shares of the federation's key, and the connected holders have given too few; the job resumes automatically`;
	return { away: absent, needed, reason };
}

function describeMissingShares(needed: number): string {
	return `The job's random seed needs ${needed} shares of the federation's key, and the members have given too few. Run \`althing keys show\`, and approve any repair that is waiting. If fewer than ${needed} current members have a share, the key is lost: run \`althing keys reshare --new-key\`, and submit the job again once a quorum has approved`;
}
