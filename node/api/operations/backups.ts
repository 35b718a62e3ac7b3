/** What a backup needs from the holder of the store key, in order to know that its copy is intact. */
import { z } from "zod";
import { count } from "../common.ts";

export const checkedFiles = z.object({
	records: count.describe("The number of journal records that were verified."),
	journal: z
		.base64()
		.describe("The encrypted file of the newest records, which the node may replace at any time."),
	archiveBytes: count.describe("The length of the part of the journal's archive that precedes that file."),
	digests: z
		.record(z.string(), z.string())
		.describe("The SHA-256 of that part and of each verified file, by its path in the data directory."),
	lostModels: z.array(z.string()).describe("The ids of the completed jobs whose model's file is missing."),
});
export type CheckedFiles = z.infer<typeof checkedFiles>;
