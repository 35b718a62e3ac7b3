/** How a delimited text file or a worksheet is read. It is public configuration, like the schema. */
import { z } from "zod";
import { ENCODINGS } from "#src/data/encodingNames.ts";
import { layoutSchema } from "#src/data/features/columnFormat.ts";

export const fileFormat = z.object({
	/** The file's text encoding. It is absent for a worksheet, as is `separator`. */
	encoding: z.enum(ENCODINGS).optional(),
	/** The field separator. A space means any sequence of spaces or tabs. */
	separator: z.string().optional(),
	/** The line of the column names, from 1. Absent if the file has none. */
	headerLine: z.int().optional(),
	/** The values of `--layout` that apply, whether they were stated or detected. */
	layout: layoutSchema,
});
export type FileFormat = z.infer<typeof fileFormat>;
