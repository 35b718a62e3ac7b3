/** The worksheet of a workbook that a dataset is read from, as stored with its registration. */
import { z } from "zod";

/** A worksheet, and the range of columns in which it has cells. */
export const sheetSchema = z.strictObject({
	name: z.string(),
	/** Set if the sheet was not named, but selected from several by the schema's columns. */
	isFound: z.literal(true).optional(),
	firstColumn: z.int().gte(0),
	columns: z.int().gte(1),
	/** Columns, from 0, in which some numbers are stored as texts with a comma. */
	commaColumns: z.array(z.int()).optional(),
	/** The rows, from 1, that the workbook marks as totals and that are left out. Earlier releases kept them. */
	totalRows: z.array(z.int()).optional(),
});
export type Sheet = z.infer<typeof sheetSchema>;
