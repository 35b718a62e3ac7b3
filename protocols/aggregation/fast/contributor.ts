/** A member's own part in a fast session: its dealing and its masked input. */
import { AlthingError } from "../../../crypto/error.ts";
import type { FastInput } from "../../../src/jobs/sumRounds.ts";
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
import { fastSetOf } from "./rules.ts";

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
		if (isSized) this.#fallback = { values };
		this.isWithinBound =
			screening !== undefined && validatedNorm(input, screening, modulusBits) <= screening.normBound;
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
		if (this.#fallback === undefined) return given ?? (packed && { packed, isWithinBound, ...this.#masks });

		const { values } = this.#fallback;
		this.#fallback.values = undefined;
		return values;
	}
}
