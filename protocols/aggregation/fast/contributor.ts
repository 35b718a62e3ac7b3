/** A member's own part in a fast session: its dealing and its masked input. */
import { AlthingError } from "../../../crypto/error.ts";
import type { PeerId } from "../../contract.ts";
import type { Sharing } from "../cohort/cohort.ts";
import { validatedNorm } from "../configuration/validationRules.ts";
import { type MaskedInput, type Masks, masksOf, requireInput } from "../participant/masking.ts";
import type { AggregationTaskResult } from "../tasks/tasks.ts";
import type { InputMeta } from "../wire/messages.ts";
import { signStatement } from "../wire/statements.ts";
import type { FastContext, FastOutbox } from "./context.ts";
import { type Dealt, deal } from "./dealing.ts";
import type { RoundKeys } from "./pairKeys.ts";

export const MASK_WORK = "mask";

export class FastContributor {
	readonly dealt: Dealt;
	/** The packed masked input y_u. */
	packed: Uint8Array | undefined;
	/** Set if inputs are validated. */
	meta: InputMeta | undefined;
	/** Whether x_u satisfies the round's norm bound, if there is one. */
	isWithinBound = false;

	readonly #context: FastContext;
	readonly #masks: Masks;
	/** The caller's input, until it is masked. */
	#given: Uint32Array | undefined;
	#isGiven = false;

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

	get isGiven(): boolean {
		return this.#isGiven;
	}

	pairSeedTo(mate: PeerId): Uint8Array | undefined {
		return this.dealt.pairSeeds.get(mate);
	}

	/**
	 * Keeps the caller's vector. The masks hide one input only.
	 * @throws AlthingError `aggregation.not_wanted` | `aggregation.bad_input`
	 */
	keep(values: Uint32Array): void {
		if (this.#isGiven)
			throw new AlthingError("aggregation.not_wanted", "This session already has an input. Provide it once.");
		const { config } = this.#context;
		const { screening, modulusBits } = config;
		requireInput(values, config);
		this.#isGiven = true;
		this.#given = values;
		this.isWithinBound =
			screening !== undefined && validatedNorm(values, screening, modulusBits) <= screening.normBound;
	}

	mask(out: FastOutbox): void {
		const { length, modulusBits } = this.#context.config;
		const values = this.#given;
		if (values !== undefined)
			out.work(MASK_WORK, { kind: "mask", values, ...this.#masks, length, modulusBits });
	}

	/** Sends the masked input: the dealing to the leader, and each slice to its owner. */
	send({ packed, hash }: Extract<AggregationTaskResult, { kind: "mask" }>, out: FastOutbox): void {
		const { config, sid, coordinator, slices, isScattered } = this.#context;
		this.packed = packed;
		this.#given = undefined;
		if (config.screening !== undefined)
			this.meta = signStatement<InputMeta>(config.self, {
				kind: "input",
				sid,
				shareSetHash: sid,
				inputHash: hash,
			});
		const input = {
			kind: "input",
			dealing: this.dealt.dealing,
			...(this.meta && { meta: this.meta }),
		} as const;
		out.send(coordinator, input, isScattered ? undefined : packed);
		if (!isScattered) return;
		for (const { owner, startByte, sizeBytes } of slices)
			out.send(owner, { kind: "slice" }, packed.subarray(startByte, startByte + sizeBytes));
	}

	/** Moves the input out, for use in a full session. */
	takeInput(): Uint32Array | MaskedInput | undefined {
		const { packed, isWithinBound } = this;
		const given = this.#given;
		this.packed = undefined;
		this.#given = undefined;
		return given ?? (packed && { packed, isWithinBound, ...this.#masks });
	}
}
