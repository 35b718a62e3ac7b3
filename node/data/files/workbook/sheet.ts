/** The table in a binary file that is read as CSV, as stored with its registration. */
import { z } from "zod";
import { type StatisticsTable, statisticsTableSchema } from "../statistics/statisticsTable.ts";

/** A worksheet, and the range of columns in which it has cells. */
const worksheetSchema = z.strictObject({
	name: z.string(),
	/** Set if the sheet was not named, but selected from several by the schema's columns. */
	isFound: z.literal(true).optional(),
	firstColumn: z.int().gte(0),
	columns: z.int().gte(1),
	/** Columns, from 0, in which some numbers are stored as texts with a comma. */
	commaColumns: z.array(z.int()).optional(),
	/** The rows, from 1, that the workbook marks as totals and that are left out. Earlier releases kept them. */
	totalRows: z.array(z.int()).optional(),
	/** The cells far beside the table, such as XFD1048576, that are left out. Earlier releases kept them. */
	strayCells: z.array(z.string()).optional(),
});
export type Worksheet = z.infer<typeof worksheetSchema>;

/** A worksheet, or the only table of an SPSS, Stata or SAS file, which has no name. */
export type Sheet =
	(Worksheet & { statistics?: undefined }) | (StatisticsTable & { [Key in keyof Worksheet]?: undefined });
export const sheetSchema: z.ZodType<Sheet> = z.union([worksheetSchema, statisticsTableSchema]);
