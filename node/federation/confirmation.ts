/**
 * A newcomer's confirmation of its charter. The federation id authenticates only the founder, who can sign a second
 * chain with its own keys under the other members' names. Only a hash from those members, over another channel, rules
 * that out.
 */
import { decodeCanonical, encodeCanonical } from "../../crypto/encoding/cbor.ts";
import { AlthingError } from "../../crypto/error.ts";
import type { PeerId } from "../../crypto/primitives/identity.ts";
import {
	type Charter,
	type CharterChain,
	charterHashText,
	memberOf,
	predecessorsOf,
} from "../../protocols/federation/index.ts";
import { defineRecordKind } from "../api/restoreRules.ts";
import type { Store } from "../store/index.ts";

/** Whether the charter is confirmed. The last record counts, and a node without one needs no confirmation. */
export const CONFIRMED = defineRecordKind("charter-confirmed", "discard");
/** Whether jobs wait for that confirmation, as the last request to join asked. */
export const HOLDS_JOBS = defineRecordKind("charter-holds-jobs", "discard");

export const HOW_TO_CONFIRM =
	"Ask the other members, not only your inviter, for the charter hash that their `althing federation show` prints. Use a channel that you trust, then run `althing federation confirm HASH`. The dashboard's Charter page can do both.";

export const UNCONFIRMED =
	"This node's charter is unconfirmed: the other members could all be fake identities created by the founder, and secure aggregation would then hide nothing.";

/** Whether the operator has confirmed the charter, and whether jobs wait for that. */
export class Confirmation {
	readonly #journal: Store["journal"];
	#isConfirmed: boolean;
	#wantsHold: boolean;

	constructor(journal: Store["journal"], records: ReadonlyMap<string, readonly Uint8Array[]>) {
		this.#journal = journal;
		const confirmed = records.get(CONFIRMED)?.at(-1);
		this.#isConfirmed = confirmed === undefined || decodeCanonical(confirmed) === true;
		const holds = records.get(HOLDS_JOBS)?.at(-1);
		this.#wantsHold = holds !== undefined && decodeCanonical(holds) === true;
	}

	get warning(): string | undefined {
		if (this.#isConfirmed) return undefined;
		return `${UNCONFIRMED} ${this.#wantsHold ? "Every job waits for a person's approval. " : ""}${HOW_TO_CONFIRM}`;
	}

	get holdsJobs(): boolean {
		return this.#wantsHold && !this.#isConfirmed;
	}

	async record(isConfirmed: boolean): Promise<void> {
		await this.#journal.append(CONFIRMED, encodeCanonical(isConfirmed));
		this.#isConfirmed = isConfirmed;
	}

	/**
	 * Records whether a new member must confirm its chain. One that continues a backup's is as confirmed as that was.
	 * @param backup what a restored node's predecessor knew
	 */
	async recordAdmission(
		chain: CharterChain,
		self: PeerId,
		backup?: {
			readonly head: { readonly charter: Charter };
			readonly isConfirmed: boolean;
			readonly holdsJobs: boolean;
		},
	): Promise<void> {
		const known = backup && chain.at(backup.head.charter.version);
		const isContinued =
			known !== undefined &&
			backup !== undefined &&
			charterHashText(known) === charterHashText(backup.head.charter);
		if (!isContinued || predecessorsOf(chain, self).length === 0)
			return this.record(!needsConfirmation(chain, self));

		await this.recordHold(backup.holdsJobs);
		await this.record(backup.isConfirmed);
	}

	async recordHold(wantsHold: boolean): Promise<void> {
		if (wantsHold === this.#wantsHold) return;
		await this.#journal.append(HOLDS_JOBS, encodeCanonical(wantsHold));
		this.#wantsHold = wantsHold;
	}
}

/** Whether the version that admitted this node names anyone but it and its inviter, whom the ticket vouches for. */
function needsConfirmation(chain: CharterChain, self: PeerId): boolean {
	const { members, changes } = admissionOf(chain, self);
	const known = changes.flatMap(({ author, change }) =>
		author === self && change.kind === "join" ? change.ticket.inviter : [],
	);
	return members.some(({ peer }) => peer !== self && !known.includes(peer));
}

/**
 * Returns the version with the hash that another member reported.
 * @throws AlthingError `federation.charter_mismatch`, unless that version lists this node
 */
export function requireSameCharter(chain: CharterChain, self: PeerId, hash: string): Charter {
	const charter = chain.links.find((link) => charterHashText(link.charter) === hash.toLowerCase())?.charter;
	if (charter === undefined)
		throw new AlthingError(
			"federation.charter_mismatch",
			`No version of this node's charter has that hash. Check that it is the complete hash of charter version ${chain.head.version}. If it is, either you or the member who gave you the hash has a forged charter: approve no job, and tell the other members.`,
		);

	// A forged chain shares its beginning with the true one.
	const { version } = admissionOf(chain, self);
	if (charter.version < version)
		throw new AlthingError(
			"federation.charter_mismatch",
			`That is the hash of charter version ${charter.version}, which proves nothing, because this node joined in version ${version}. Ask for the current charter hash. If the member who gave you the hash never sees this node join, this node's charter is forged: approve no job.`,
		);
	return charter;
}

/** @throws AlthingError `federation.charter_changed` if a person has read another version than the one in force */
export function requireShownVersion({ head }: CharterChain, shownVersion = head.version): void {
	if (shownVersion === head.version) return;
	throw new AlthingError(
		"federation.charter_changed",
		`You were shown version ${shownVersion} of the charter, but version ${head.version} is in force. Read its members and rules, and then confirm it.`,
		{ shownVersion, version: head.version },
	);
}

function admissionOf(chain: CharterChain, self: PeerId): Charter {
	return chain.at(memberOf(chain.head, self)?.joinedVersion ?? chain.head.version) as Charter;
}
