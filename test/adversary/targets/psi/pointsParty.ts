/** One party's work in a PSI on a curve, with real points and proofs, on lists of one chunk. */
import { hashFields } from "#crypto/primitives/hash.ts";
import { merkleRoot } from "#crypto/primitives/merkle.ts";
import { commonTags, TAG_BYTES, tagsOf } from "#crypto/psi/commonTags.ts";
import { elementsOfHashes, multiplyElements, secretOf } from "#crypto/psi/ristrettoPoints.ts";
import { multiplyPoints, POINT_BYTES, pointsOfHashes } from "#crypto/psi/x25519Points.ts";
import type {
	Commitment,
	ExchangeSecrets,
	InterruptedExchange,
	PsiOptions,
	PsiTask,
	PsiTaskResult,
} from "#protocols/psi/index.ts";
import { confirmedTags, provenAnswer } from "#src/techniques/psi/provenAnswers.ts";

const NOTHING = new Uint8Array();

/** The files of one exchange. */
interface Disk {
	readonly secrets: ExchangeSecrets;
	theirs?: Commitment;
	others?: Uint8Array;
	own?: Uint8Array;
	returned?: { readonly tags: Uint8Array; readonly proof?: Uint8Array };
}

export class PointsParty {
	list: number[] | undefined;
	readonly #keys: readonly number[];
	readonly #options: Pick<PsiOptions, "self" | "parties" | "commits">;
	/** The charge for the noise of the list on the disk: one for each time that keys are hashed. */
	#attempt: number | undefined;
	#disk: Disk | undefined;

	constructor(keys: readonly number[], options: Pick<PsiOptions, "self" | "parties" | "commits">) {
		this.#keys = keys;
		this.#options = options;
	}

	get interrupted(): InterruptedExchange | undefined {
		if (this.#disk === undefined || this.#attempt === undefined) return undefined;
		const { secrets, theirs, others, own } = this.#disk;
		const chunks = { others: others ? [0] : [], own: own ? [0] : [] };
		return { ...secrets, ...chunks, theirs, keys: this.#keys.length, attempt: this.#attempt };
	}

	run(task: PsiTask): PsiTaskResult {
		const disk = this.#disk as Disk;
		const { self, parties } = this.#options;
		const about = (prover: string) => ({ exchange: disk.secrets.id, prover, chunk: 0 });
		switch (task.kind) {
			case "hash":
				this.#attempt = (this.#attempt ?? -1) + 1;
				return { kind: "hashed", keys: this.#keys.length, attempt: this.#attempt };
			case "open":
				this.#disk = { secrets: task.secrets };
				return { kind: "opened" };
			case "commit":
				return {
					kind: "committed",
					key: secretOf(task.blind).key,
					root: merkleRoot([this.#shown(task.blind)]),
				};
			case "trust":
				disk.theirs = task.theirs;
				return { kind: "trusted", theirs: task.theirs };
			case "blind":
				return { kind: "blinded", points: this.#shown(task.blind), proof: disk.theirs && NOTHING };
			case "blindAgain": {
				const { blind, points, theirs, proof: path = NOTHING } = task;
				const answer = theirs && provenAnswer({ blind, points, path, theirs, about: about(self) });
				disk.others = tagsOf(answer?.elements ?? multiplyPoints(blind, points), POINT_BYTES);
				disk.returned = answer ? { tags: answer.elements, proof: answer.proof } : { tags: disk.others };
				return { kind: "tags", ...disk.returned };
			}
			case "sort":
				disk.returned = { tags: sorted(disk.others as Uint8Array) };
				return { kind: "sorted" };
			case "fetch":
				return { kind: "fetched", ...disk.returned! };
			case "keep": {
				const { tags: elements, theirs, proof = NOTHING } = task;
				const answer = { elements, proof, about: about(parties.find((peer) => peer !== self)!) };
				disk.own = theirs
					? confirmedTags({ ...answer, points: this.#shown(disk.secrets.blind), key: theirs.key })
					: elements;
				return { kind: "kept" };
			}
			case "list": {
				this.list = Array.from(commonTags(disk.own!, disk.others!), (i) => this.#keys[i]!).sort(
					(a, b) => a - b,
				);
				return { kind: "listed", learned: { matches: this.list.length, unreadable: 0 } };
			}
		}
	}

	#shown(blind: Uint8Array): Uint8Array {
		const hashes = Buffer.concat(this.#keys.map((key) => hashFields("key", key)));
		return this.#options.commits
			? multiplyElements(secretOf(blind).secret, elementsOfHashes(hashes))
			: multiplyPoints(blind, pointsOfHashes(hashes));
	}
}

function sorted(tags: Uint8Array): Uint8Array {
	const each = Array.from({ length: tags.length / TAG_BYTES }, (_, i) =>
		tags.subarray(i * TAG_BYTES, (i + 1) * TAG_BYTES),
	);
	return Uint8Array.from(Buffer.concat(each.sort(Buffer.compare)));
}
