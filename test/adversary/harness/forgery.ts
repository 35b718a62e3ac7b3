/** Builds the changed messages of a coalition: one field replaced, hashes updated, signed again, and decoded. */
import { sha256 } from "#crypto/primitives/hash.ts";
import type { PeerId, SigningKey } from "#crypto/primitives/identity.ts";
import type { Envelope } from "#testnet/simulate/machines.ts";
import { CHANGES, isSame, OMITTED } from "./changes.ts";
import {
	BLOB,
	contentOf,
	type Field,
	fieldsOf,
	isRecord,
	nameOf,
	type Path,
	replaced,
	valueAt,
	withContent,
} from "./fields.ts";
import { type Catalogue, kindOf } from "./schemas.ts";
import type { Run, Signer } from "./target.ts";

const SIGNATURE = "signature";

export class Forger<Message> {
	readonly cheaters: readonly PeerId[];
	readonly honest: readonly PeerId[];
	readonly #run: Run<Message>;
	readonly #catalogue: Catalogue;
	readonly #keys: readonly SigningKey[];
	readonly #fields = new WeakMap<Envelope<Message>, Field[]>();

	constructor(run: Run<Message>, catalogue: Catalogue, cheaters: readonly number[]) {
		this.#run = run;
		this.#catalogue = catalogue;
		this.cheaters = run.members.filter((_, index) => cheaters.includes(index));
		this.honest = run.members.filter((_, index) => !cheaters.includes(index));
		this.#keys = run.keys?.filter(({ peer }) => this.cheaters.includes(peer)) ?? [];
	}

	fieldsOf(envelope: Envelope<Message>): readonly Field[] {
		const fields = this.#fields.get(envelope) ?? fieldsOf(contentOf(envelope));
		this.#fields.set(envelope, fields);
		return fields;
	}

	/**
	 * The new value of a field, `OMITTED`, or `undefined` where the change does not apply or changes nothing.
	 * @param known the messages that the coalition has sent or received, oldest first
	 */
	valueFor(
		envelope: Envelope<Message>,
		path: Path,
		change: string,
		known: readonly Envelope<Message>[],
	): unknown {
		const content = contentOf(envelope);
		const value = valueAt(content, path);
		if (value === undefined && (change === "omit" || !isRecord(valueAt(content, path.slice(0, -1)))))
			return undefined;
		const next = CHANGES[change]?.(value, {
			declared: this.#catalogue.fields.get(nameOf(kindOf(envelope.message), path)),
			self: envelope.from,
			members: this.#run.members,
			honest: this.honest,
			seen: (whose) => {
				const candidates = known.filter(({ from }) => (from === envelope.from) === (whose === "own"));
				return this.#seen(candidates, kindOf(envelope.message), path, value);
			},
		});
		return isSame(next, value) ? undefined : next;
	}

	/** The message with a field set to a value, or `undefined` where the protocol's decoder refuses it. */
	forge(
		original: Envelope<Message>,
		path: Path,
		value: unknown,
		isSigned = true,
	): Envelope<Message> | undefined {
		const content = replaced(contentOf(original), path, value === OMITTED ? undefined : value);
		const changed = this.#decoded(() => withContent(original, content));
		if (changed === undefined || !isSigned) return changed;
		const hashed = this.#rehashed(changed, original);
		const amended = this.#run.amend?.(hashed, original) ?? hashed;
		return this.#decoded(() => this.#signed(amended, original, path));
	}

	/** The signature fields of a message, and whether a signer reproduces each with a cheater's key. */
	signaturesOf(envelope: Envelope<Message>): { readonly path: Path; readonly isOwn: boolean }[] {
		return this.fieldsOf(envelope)
			.filter(({ path }) => path.at(-1) === SIGNATURE)
			.map(({ path }) => ({ path, isOwn: this.#signerOf(envelope, path) !== undefined }));
	}

	/** Prefers the same field of the same kind of message, then a field of that name anywhere. */
	#seen(candidates: readonly Envelope<Message>[], kind: string, path: Path, value: unknown): unknown {
		const name = nameOf(kind, path);
		const ending = name.slice(name.lastIndexOf("."));
		let similar: unknown;
		for (const envelope of candidates.toReversed())
			for (const field of this.fieldsOf(envelope)) {
				if (Number.isNaN(Number(path.at(-1))) && field.path.at(-1) !== path.at(-1)) continue;
				const found = nameOf(kindOf(envelope.message), field.path);
				if (!found.endsWith(ending) || isSame(field.value, value)) continue;
				if (found === name) return field.value;
				similar ??= field.value;
			}
		return similar;
	}

	#decoded(build: () => Envelope<Message>): Envelope<Message> | undefined {
		try {
			const envelope = build();
			return { ...envelope, message: this.#run.simulation.transcode(envelope.message) };
		} catch {
			return undefined;
		}
	}

	/** A field that held the hash of the blob gets the hash of the changed blob. */
	#rehashed(changed: Envelope<Message>, original: Envelope<Message>): Envelope<Message> {
		if (original.blob === undefined || changed.blob === undefined || isSame(original.blob, changed.blob))
			return changed;
		const [before, after] = [sha256(original.blob), sha256(changed.blob)];
		const stale = this.fieldsOf(changed).filter(
			({ path, value }) => path[0] !== BLOB && isSame(value, before),
		);
		return withContent(
			changed,
			stale.reduce<unknown>((content, { path }) => replaced(content, path, after), contentOf(changed)),
		);
	}

	/** Inner statements are signed first, since outer ones cover them. A signature that was replaced on purpose stays. */
	#signed(changed: Envelope<Message>, original: Envelope<Message>, changedPath: Path): Envelope<Message> {
		const paths = this.fieldsOf(original)
			.map(({ path }) => path)
			.filter((path) => path.at(-1) === SIGNATURE && path.join() !== changedPath.join())
			.sort((a, b) => b.length - a.length);
		return paths.reduce((envelope, path) => {
			const content = contentOf(envelope);
			const isKept = isSame(valueAt(content, path), valueAt(contentOf(original), path));
			const found = isKept ? this.#signerOf(original, path) : undefined;
			const signature = found && signatureBy(found, envelope, path);
			return signature === undefined ? envelope : withContent(envelope, replaced(content, path, signature));
		}, changed);
	}

	/** Ed25519 is deterministic, so the right signer and key are the ones that reproduce the signature. */
	#signerOf(envelope: Envelope<Message>, path: Path): Signing<Message> | undefined {
		const signature = valueAt(contentOf(envelope), path);
		return (this.#run.signers ?? [])
			.flatMap((signer) => this.#keys.map((key) => ({ signer, key })))
			.find((signing) => isSame(signatureBy(signing, envelope, path), signature));
	}
}

interface Signing<Message> {
	readonly signer: Signer<Message>;
	readonly key: SigningKey;
}

function signatureBy<Message>(
	{ signer, key }: Signing<Message>,
	envelope: Envelope<Message>,
	path: Path,
): Uint8Array | undefined {
	const {
		[SIGNATURE]: _,
		[BLOB]: __,
		...unsigned
	} = valueAt(contentOf(envelope), path.slice(0, -1)) as Record<string, unknown>;
	try {
		return signer(unsigned as never, key, envelope.message, envelope.to);
	} catch {
		return undefined;
	}
}
