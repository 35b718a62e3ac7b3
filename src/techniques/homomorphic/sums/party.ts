/**
 * One party of a sum under threshold homomorphic encryption, in the worker thread that holds its values and
 * key share.
 *
 * ```
 * all -> all          commitment, then public key share with a proof (for this attempt only, never stored)
 * all -> all          hash of the joint public key
 * all -> all          commitment, then encrypted values with proofs
 * locally             add the ciphertexts, compute a decryption share, erase the key share
 * all -> all          stored: the same sum
 * all -> recipients   decryption shares
 * ```
 *
 * The hash commitments keep a party from deriving its key share or its values from those of the others.
 */
import { z } from "zod";
import { decodeCanonical, encodeCanonical, equalBytes } from "#crypto/encoding/cbor.ts";
import { AlthingError, unlessThrown } from "#crypto/error.ts";
import type { SecurityBits } from "#crypto/homomorphic/parameters.ts";
import { KeyPart, openSum, type Proven, PublicKeyOfAll, readFrom } from "#crypto/homomorphic/sharedKey.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import type { Circuit } from "../../mpc/circuit.ts";
import type { ComputingHost, Turn } from "../../mpc/execution/host.ts";
import { summandsOf, valuesOf } from "./numbers.ts";
import { ownPart } from "./ownPart.ts";

const bytes = z.instanceof(Uint8Array);
const pieces = z.array(bytes).max(256);
const proven = z.array(z.strictObject({ content: bytes, proof: bytes })).max(256);
/** The stored state: the encrypted sums and this party's decryption shares. Earlier versions stored more keys. */
const stateSchema = z.object({ sums: pieces, parts: pieces });

type Inputs = Readonly<Record<string, Float64Array>>;
/** Yields broadcasts, is resumed with all parties' messages by index, and returns a result. */
type Exchange<Result> = AsyncGenerator<Uint8Array, Result, readonly Uint8Array[]>;

interface Keys {
	readonly own: KeyPart;
	readonly all: PublicKeyOfAll;
}

export class SumParty implements ComputingHost {
	readonly #circuit: Circuit;
	readonly #party: number;
	readonly #securityBits: SecurityBits;
	#session: Uint8Array = new Uint8Array();
	/** The hash of all public key shares. Comparing it detects equivocation before anything is encrypted. */
	#keyHash: Uint8Array = new Uint8Array();
	#own: KeyPart | undefined;
	#all: PublicKeyOfAll | undefined;
	#exchange: Exchange<Turn> | undefined;

	/** @param party this party's index */
	constructor(circuit: Circuit, party: number, securityBits: SecurityBits) {
		this.#circuit = circuit;
		this.#party = party;
		this.#securityBits = securityBits;
	}

	async begin(_stage: number, session: Uint8Array): Promise<Turn> {
		this.#erase();
		this.#session = session;
		this.#own = await KeyPart.create({ securityBits: this.#securityBits, common: session }, this.#party);
		return this.#begun(this.#agreeOnKey(this.#own));
	}

	share(inputs: Inputs): Promise<Turn> {
		if (this.#own === undefined || this.#all === undefined) throw interrupted();
		return this.#begun(this.#addUp({ own: this.#own, all: this.#all }, inputs));
	}

	hear(received: readonly Uint8Array[]): Promise<Turn> {
		if (this.#exchange === undefined) throw interrupted();
		return this.#step(this.#exchange.next(received));
	}

	/** Returns the decryption shares, which are the same for all recipients. */
	disclose(_stage: number, state: Uint8Array): readonly Uint8Array[] {
		const parts = encodeCanonical(readState(state).parts);
		return this.#toAll(parts);
	}

	async open(_stage: number, state: Uint8Array, received: readonly Uint8Array[]): Promise<Uint8Array> {
		const { sums } = readState(state);
		const parts = received.map((message, place) =>
			readFrom(place, () => read(pieces.length(sums.length), message)),
		);
		const opened: BigUint64Array[] = [];
		for (const [i, sum] of sums.entries()) {
			const all = parts.map((of) => of[i] as Uint8Array);
			opened.push(await openSum(this.#securityBits, sum, all));
		}
		const { lengths, outputs } = this.#circuit;
		const names = Object.keys(outputs).sort();
		const values = valuesOf(opened);
		let at = 0;
		const result = names.map((name) => {
			const from = at;
			at += lengths[outputs[name]?.from as number] as number;
			return [name, values.slice(from, at).map(String)];
		});
		return encodeCanonical(Object.fromEntries(result));
	}

	async *#agreeOnKey(own: KeyPart): Exchange<Turn> {
		const said = yield* this.#revealed([own.publicPart]);
		const parts = said.map(([part]) => part as Proven);
		this.#all = await PublicKeyOfAll.create(
			{ securityBits: this.#securityBits, common: this.#session },
			parts,
			this.#party,
		);
		this.#keyHash = hashFields("althing/encrypted-sums-key/1", ...parts.map(({ content }) => content));
		// Under a different key, an honest party's proofs would fail and it would be blamed.
		if ((yield this.#keyHash).some((hash) => !equalBytes(hash, this.#keyHash)))
			throw new AlthingError(
				"encryption.changed",
				"The organizations have different public keys: one of them sent different key shares to different parties.",
				{ places: [] },
			);
		const { instructions, lengths } = this.#circuit;
		const wanted = instructions.flatMap((instruction, register) =>
			instruction.op === "input" && instruction.party === this.#party
				? [[instruction.name, lengths[register] as number] as const]
				: [],
		);
		return { kind: "inputs", wanted: new Map(wanted) };
	}

	async *#addUp({ own, all }: Keys, inputs: Inputs): Exchange<Turn> {
		const numbers = [...ownPart(this.#circuit, this.#party, inputs).values()].flat();
		const encrypted = summandsOf(numbers, all.length).map((summands) => all.encrypt(summands));
		const said = yield* this.#revealed(encrypted);
		const sums = encrypted.map((_, i) => all.sum(said.map((ciphertexts) => ciphertexts[i] as Proven)));
		const parts = sums.map((sum) => own.decryptPart(sum));
		this.#erase();
		const common = hashFields("althing/encrypted-sums/1", this.#session, this.#keyHash, ...sums);
		return { kind: "computed", state: encodeCanonical({ sums, parts }), common };
	}

	/** Commit and reveal. Returns each party's pieces by index, all chosen before any was known. */
	async *#revealed(own: readonly Proven[]): Exchange<readonly (readonly Proven[])[]> {
		const message = encodeCanonical(own.map((one) => ({ ...one })));
		const hashes = yield this.#hashOf(this.#party, message);
		const said = yield message;
		return said.map((one, place) =>
			readFrom(place, () => {
				if (equalBytes(this.#hashOf(place, one), hashes[place] as Uint8Array))
					return read(proven.length(own.length), one);
				throw new AlthingError("encryption.changed", "The message does not match its commitment.");
			}),
		);
	}

	#hashOf(place: number, message: Uint8Array): Uint8Array {
		return hashFields("althing/encrypted-sum-message/1", this.#session, place, message);
	}

	#begun(exchange: Exchange<Turn>): Promise<Turn> {
		this.#exchange = exchange;
		return this.#step(exchange.next([]));
	}

	async #step(next: Promise<IteratorResult<Uint8Array, Turn>>): Promise<Turn> {
		const { done, value } = await next;
		if (done !== true) return { kind: "speak", messages: this.#toAll(value) };
		this.#exchange = undefined;
		return value;
	}

	#toAll(message: Uint8Array): readonly Uint8Array[] {
		return Array.from({ length: this.#circuit.parties }, () => message);
	}

	/** Erases the key share first, and then the rest. */
	#erase(): void {
		this.#own?.free();
		this.#all?.free();
		this.#own = undefined;
		this.#all = undefined;
		this.#exchange = undefined;
	}
}

function readState(state: Uint8Array): z.infer<typeof stateSchema> {
	const parsed = stateSchema.safeParse(unlessThrown(() => decodeCanonical(state)));
	if (parsed.success) return parsed.data;
	throw new AlthingError(
		"mpc.lost_state",
		"this organization's stored state of the encrypted sum is damaged",
	);
}

function read<Content>(schema: z.ZodType<Content>, message: Uint8Array): Content {
	const parsed = schema.safeParse(unlessThrown(() => decodeCanonical(message)));
	if (parsed.success) return parsed.data;
	throw new AlthingError("encryption.malformed", "The message is malformed.");
}

function interrupted(): AlthingError {
	return new AlthingError(
		"encryption.interrupted",
		"the worker thread that held this organization's key share was terminated, so the sum restarts",
	);
}
