/** Entries about datasets, which are named in the `dataset` field. */
import { z } from "zod";
import { count, derivation, label } from "./facts.ts";

/** The public size: the declared capacity, or the record count rounded up. */
const recordsAtMost = count;
/** Present if the schema names a person. `recordsAtMost` then counts persons, not rows. */
const unit = z.literal("person").optional();
/** The names of the schema's columns. No other columns are used. */
const columns = z.array(label);
/** The number of further columns, which are positional or too numerous to name. */
const furtherColumns = count.optional();
/** Consecutive deliveries of a dataset that has grown, counted from 1. */
const deliveries = z.object({ first: count, last: count });

export const dataEntries = {
	"data.added": z
		.object({
			columns,
			furtherColumns,
			recordsAtMost,
			unit,
			/** The budget account that the dataset is charged to. */
			account: label,
			/** Whether the dataset is declared de-identified under HIPAA's safe harbor. */
			safeHarbor: z.boolean(),
			/** The registration time, if the dataset predates the log. */
			since: label.optional(),
			/** Present if the source is read through a local mapping, which is not logged. */
			mapped: z.literal(true).optional(),
		})
		.describe("A dataset was registered."),
	"data.budget_assigned": z
		.object({
			account: label,
			/** Datasets that share many records with this one. Neither records nor counts are logged. */
			overlaps: z.array(label),
			/** Present if the operator chose the account. */
			reason: label.optional(),
		})
		.describe("A dataset's records overlap those of others, or the operator chose its budget."),
	"data.extended": z
		.object({
			change: z.enum(["added", "compacted", "corrected"]),
			deliveries,
			/** The delivery's public size. `recordsAtMost` is that of the whole dataset afterward. */
			capacity: count,
			recordsAtMost,
			/** The budget accounts that are charged when a job reads this delivery. */
			accounts: z.array(count),
			/** Whether it is declared to share no person with earlier deliveries. */
			disjoint: z.boolean(),
			/** Present if the operator declared estimated overlaps false. */
			reason: label.optional(),
		})
		.describe("A delivery was added to a dataset, or its files were replaced."),
	"data.used": z
		.object({
			use: z.enum(["job", "query", "tuning", "privacy_audit", "evaluation"]),
			columns,
			furtherColumns,
			recordsAtMost,
			unit,
			derivation,
			deliveries: deliveries.optional(),
		})
		.describe("Records are about to be read. For a job, this is logged each time it starts or resumes."),
	"data.published": z.object({}).describe("A dataset's name and schema were published to the federation."),
	"data.unpublished": z.object({}).describe("A published schema was withdrawn, or its dataset was removed."),
	"data.removed": z.object({}).describe("A dataset was removed. Its budget is kept."),
};
