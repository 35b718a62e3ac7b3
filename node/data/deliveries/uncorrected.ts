/** Finds the other datasets that were registered from files which an operator has just corrected. */
import { type DeliveryRange, isWithin } from "../delivery.ts";
import type { RegisteredDataset } from "../registered.ts";
import { nameLocationArgument } from "../sources/registeredFiles.ts";
import { deliveriesIn, isExtensible } from "./joined.ts";

/**
 * Each training on a file registers a dataset of its own, and a correction changes only the one that it names.
 * @param dataset as it was before the correction
 * @param registered all datasets, with their deliveries
 */
export function warnOfUncorrected(
	dataset: RegisteredDataset,
	corrected: DeliveryRange,
	registered: readonly RegisteredDataset[],
): string[] {
	const replaced = deliveriesIn(dataset).filter((one) => isWithin(one, corrected));
	return registered
		.filter((other) => other.name !== dataset.name && isExtensible(other))
		.flatMap((other) =>
			deliveriesIn(other)
				.filter((one) =>
					replaced.some((old) => old.location.path === one.location.path && old.content === one.content),
				)
				.map(
					({ first, last, location }) =>
						`Dataset ${other.name} was registered from the same files, and was not corrected. To correct it too, run \`althing data extend ${other.name} ${nameLocationArgument(location)} --replace ${first === last ? first : `${first}-${last}`}\`.`,
				),
		);
}
