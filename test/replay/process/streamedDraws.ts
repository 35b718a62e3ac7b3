/**
 * Takes the place of the coins, the batches and the splitter of a pass. They work as the product's do, and report how
 * each batch was really drawn.
 */
import { hash } from "node:crypto";
import { GeometricSkips as RealSkips } from "#src/data/batches/geometricSkips.ts";
import { PlannedBatches as RealBatches, type Rows } from "#src/data/batches/plannedBatches.ts";
import { RecordShaper } from "#src/data/columns.ts";
import * as split from "#src/data/split/split.ts";
import type { RandomWords } from "#src/privacy/samplers/randomWords.ts";
import { nodeContext } from "./nodeContext.ts";
import { streamed } from "./taps.ts";

export * from "#src/data/split/split.ts";

/** A pass makes its coins, and then its batches without waiting. */
let newestCoins: GeometricSkips | undefined;
/** A pass shapes a record, and then asks the splitter about it. */
let shaped: Parameters<typeof nameRecord>;

function nameRecord(features: Float32Array, label: number): string {
	return `${nodeContext.getStore()}/${hash("md5", features)}/${Math.fround(label)}`;
}

const { shape } = RecordShaper.prototype;
RecordShaper.prototype.shape = function (...given) {
	const label = shape.apply(this, given);
	shaped = [given[3], label];
	return label;
};

export const splitterOf: typeof split.splitterOf = (...given) => {
	const splitter = split.splitterOf(...given);
	const isHeldOut = splitter.isHeldOut.bind(splitter);
	return Object.assign(splitter, {
		isHeldOut(...place: Parameters<typeof isHeldOut>) {
			const name = nameRecord(...shaped);
			const answer = isHeldOut(...place);
			if (!answer) streamed.trainingRecords.add(name);
			return answer;
		},
	});
};

export class GeometricSkips extends RealSkips {
	readonly rate: number;
	/** The coins that succeeded, less the units in the batches that were taken. */
	unusedSuccesses = 0;
	protected isCertain = false;

	constructor(rate: number, words?: RandomWords) {
		super(rate, words);
		this.rate = rate;
		newestCoins = this;
		queueMicrotask(() => {
			newestCoins = undefined;
		});
	}

	override next(limit: number): number {
		const failures = this.isCertain ? 0 : super.next(limit);
		if (failures < limit) this.unusedSuccesses++;
		return failures;
	}
}

export class PlannedBatches extends RealBatches {
	readonly #coins = newestCoins;

	override take(step: number): Rows | undefined {
		const batch = super.take(step);
		const coins = this.#coins;
		if (batch === undefined || coins === undefined) return batch;

		const { features, labels, rows, personStarts } = batch;
		coins.unusedSuccesses -= personStarts === undefined ? rows : personStarts.length - 1;
		if (coins.unusedSuccesses < 0) return batch;

		const width = features.length / rows;
		const isTraining = labels.every((label, row) =>
			streamed.trainingRecords.has(nameRecord(features.subarray(row * width, (row + 1) * width), label)),
		);
		streamed.draws.set(batch, { rate: coins.rate, partition: isTraining ? "train" : "heldOut" });
		return batch;
	}
}
