/** A member's own part in a fast session: its dealing and its masked input. */

import type { FastInput } from "#crypto/aggregation/fastSums.ts";
import { joined } from "#crypto/encoding/byteParts.ts";
import { AlthingError } from "#crypto/error.ts";
import { wordCount } from "#crypto/masking/wideRing.ts";
import { sha256 } from "#crypto/primitives/hash.ts";
import type { PeerId } from "../../contract.ts";
import type { Sharing } from "../cohort/cohort.ts";
import { validatedNorm } from "../configuration/validationRules.ts";
import { type MaskedInput, type Masks, masksOf, requireInput } from "../participant/masking.ts";
import type { AggregationTaskResult } from "../tasks/tasks.ts";
import type { InputMeta } from "../wire/messages.ts";
import { signStatement } from "../wire/statements.ts";
import type { FastContext, FastOutbox, Slice } from "./context.ts";
import { type Dealt, deal } from "./dealing.ts";
import type { RoundKeys } from "./pairKeys.ts";
import { fastSetOf } from "./rules.ts";

export const MASK_WORK = "mask";
/** More would not be faster than the link, and would keep the workers from summing the slices that arrive. */
const MASKED_AT_ONCE = 2;

type Masked = Extract<AggregationTaskResult, { kind: "mask" }>;

export class FastContributor {
	readonly dealt: Dealt;
	/** The slices of the packed masked input y_u, once all are masked. */
	packed: readonly Uint8Array[] | undefined;
	/** Set if inputs are validated. */
	meta: InputMeta | undefined;
	/** Whether x_u satisfies the round's norm bound, if there is one. */
	isWithinBound = false;

	readonly #context: FastContext;
	readonly #masks: Masks;
	/** The caller's input, until it is masked. */
	#given: Uint32Array | undefined;
	/** The slices that are masked, until all are. */
	readonly #masked = new Map<number, Masked>();
	#isGiven = false;
	/** The caller's vectors, until they are dropped or taken. The last is the one that is masked here. */
	#vectors: readonly Uint32Array[] = [];
	/** Set for good if the input has noise for this session only. It holds the vector that any other session gets. */
	#fallback: { values: Uint32Array | undefined } | undefined;

	constructor(context: FastContext, keys: RoundKeys) {
		this.#context = context;
		this.dealt = deal(context, keys);
		this.#masks = masksOf(context.sid, context.self, this.selfSeed, this.dealt.pairSeeds);
	}

	get sharing(): Sharing {
		return this.#context.sharing;
	}

	get selfSeed(): Uint8Array {
		return this.dealt.secrets.selfSeed;
	}

	/** x_u, until it is dropped or taken. */
	get unmasked(): Uint32Array | undefined {
		return this.#vectors.at(-1);
	}

	get isGiven(): boolean {
		return this.#isGiven;
	}

	pairSeedTo(mate: PeerId): Uint8Array | undefined {
		return this.dealt.pairSeeds.get(mate);
	}

	/**
	 * Keeps the caller's vector. The masks hide one input only.
	 * @param fast is masked instead, if its noise was sized for this session
	 * @throws AlthingError `aggregation.not_wanted` | `aggregation.bad_input`
	 */
	keep(values: Uint32Array, fast?: FastInput): void {
		if (this.#isGiven)
			throw new AlthingError("aggregation.not_wanted", "This session already has an input. Provide it once.");
		const { config, selected } = this.#context;
		const { screening, modulusBits } = config;
		const { members, tolerated } = fastSetOf(config.electorate, selected.length);
		const isSized = fast?.set.members === members && fast.set.tolerated === tolerated;
		const input = isSized ? fast.vector : values;
		requireInput(input, config);

		this.#isGiven = true;
		this.#given = input;
		this.#vectors = [...new Set([values, input])];
		if (isSized) this.#fallback = { values };
		this.isWithinBound =
			screening !== undefined && validatedNorm(input, screening, modulusBits) <= screening.normBound;
	}

	/** Starts masking the input, slice by slice. */
	mask(out: FastOutbox): void {
		for (let index = 0; index < MASKED_AT_ONCE; index++) this.#maskSlice(index, out);
	}

	#maskSlice(index: number, out: FastOutbox): void {
		const { config, slices } = this.#context;
		const { modulusBits } = config;
		if (this.#given === undefined || index >= slices.length) return;
		const { offset, length } = slices[index] as Slice;
		const values = this.#given.subarray(
			wordCount(offset, modulusBits),
			wordCount(offset + length, modulusBits),
		);
		out.work(`${MASK_WORK}:${index}`, { kind: "mask", values, ...this.#masks, offset, length, modulusBits });
	}

	/** Sends a masked slice to its owner and, with the last one, the dealing to the leader. */
	send(index: number, masked: Masked, out: FastOutbox): void {
		const { isPipelined, slices, isScattered } = this.#context;
		this.#masked.set(index, masked);
		this.#maskSlice(index + MASKED_AT_ONCE, out);

		if (this.#masked.size === slices.length) this.#sendDealing(out);
		const message = { kind: "slice", ...(isPipelined && { slice: index }) } as const;
		if (isScattered) out.send((slices[index] as Slice).owner, message, masked.packed);
	}

	#sendDealing(out: FastOutbox): void {
		const { config, sid, coordinator, slices, isScattered } = this.#context;
		const masked = slices.map((_, index) => this.#masked.get(index) as Masked);
		this.packed = masked.map(({ packed }) => packed);
		this.#masked.clear();
		this.#given = undefined;

		const [first] = masked as [Masked];
		const inputHash = isScattered ? sha256(...masked.map(({ hash }) => hash)) : first.hash;
		if (config.screening !== undefined)
			this.meta = signStatement<InputMeta>(config.self, { kind: "input", sid, shareSetHash: sid, inputHash });
		const input = {
			kind: "input",
			dealing: this.dealt.dealing,
			...(this.meta && { meta: this.meta }),
		} as const;
		out.send(coordinator, input, isScattered ? undefined : first.packed);
	}

	/**
	 * Drops the input, because the round's sum is decided.
	 * @returns its long vectors, which nothing reads once this session's sum is being unmasked
	 */
	dropInput(): readonly (Uint8Array | Uint32Array)[] {
		const spent = this.#context.isScattered ? [...this.#vectors, ...(this.packed ?? [])] : [];
		this.#vectors = [];
		this.packed = undefined;
		this.#masked.clear();
		this.#given = undefined;
		if (this.#fallback !== undefined) this.#fallback.values = undefined;
		return spent;
	}

	/** Moves the input out, for use in a full session. */
	takeInput(): Uint32Array | MaskedInput | undefined {
		const { packed, isWithinBound } = this;
		const input =
			this.#fallback === undefined
				? (this.#given ?? (packed && { packed: joined(packed), isWithinBound, ...this.#masks }))
				: this.#fallback.values;
		this.dropInput();
		return input;
	}
}
