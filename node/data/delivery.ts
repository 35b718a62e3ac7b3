/** The stored form of a delivery: records that joined a dataset together. */
import { z } from "zod";
import { statedFormatsSchema } from "../../src/data/features/columnFormat.ts";
import { deliveryAccountsSchema } from "../../src/privacy/budget/records.ts";
import { fileLocationSchema, folderLocationSchema } from "./sources/location.ts";

export const personCountsSchema = z.strictObject({ training: z.int(), heldOut: z.int() });

export const deliverySchema = z.strictObject({
	/** Its number, counted from 1. The two differ if it replaced several deliveries. */
	first: z.int().min(1),
	last: z.int().min(1),
	/** Counts the dataset's extensions and replacements. The registration itself is 0. */
	serial: z.int().min(0),
	/** Random, because a refused delivery leaves its serial to the next. Absent for the registration. */
	id: z.string().optional(),
	addedAt: z.string(),
	location: z.union([fileLocationSchema, folderLocationSchema]),
	/** The formats that the operator declared for it, by its own column names. The registration has its own. */
	stated: statedFormatsSchema.optional(),
	/** As in a registered dataset. */
	content: z.string(),
	fingerprint: z.string().optional(),
	assignment: z.string().optional(),
	repeatedRows: z.int(),
	trainingRows: z.int(),
	heldOutRows: z.int(),
	persons: personCountsSchema.optional(),
	capacity: z.int().optional(),
	publicSizes: z.strictObject({ trainingRows: z.int(), heldOutRows: z.int() }),
	/** The ledger's delivery accounts that pay for reading it. */
	accounts: deliveryAccountsSchema,
	/** Whether none of its persons is in an earlier delivery. */
	isDisjoint: z.boolean(),
	/** The whole dataset, as this delivery left it. */
	whole: z.strictObject({ isStreamed: z.boolean(), persons: personCountsSchema.optional() }),
});
export type Delivery = z.infer<typeof deliverySchema>;

/** Consecutive deliveries, by their numbers. */
export type DeliveryRange = Pick<Delivery, "first" | "last">;

export function isWithin({ first, last }: DeliveryRange, range: DeliveryRange): boolean {
	return range.first <= first && last <= range.last;
}

/** Returns the delivery accounts of all the given records, in ascending order. */
export function accountsOfAll(records: readonly Pick<Delivery, "accounts">[]): number[] {
	return [...new Set(records.flatMap(({ accounts }) => accounts))].sort((a, b) => a - b);
}

/** Returns the field `deliveries` of answers and log entries, which a dataset that never grew does not have. */
export function rangeField(dataset: { readonly deliveries?: readonly Delivery[] } | undefined): {
	deliveries?: DeliveryRange;
} {
	const { deliveries } = dataset ?? {};
	return deliveries ? { deliveries: { first: deliveries[0]!.first, last: deliveries.at(-1)!.last } } : {};
}
