/** The files that the operator offers to the dashboard, in the folders of `data.folders`. */
import { z } from "zod";
import { time } from "../common.ts";

export const fileListRequest = z.strictObject({
	folder: z
		.string()
		.max(4096)
		.optional()
		.describe("An allowed folder, or a folder inside one. By default, the allowed folders are listed"),
});

const entry = z.object({
	name: z.string(),
	path: z.string(),
	kind: z.enum(["file", "folder"]),
	sizeBytes: z.number().optional(),
	modifiedAt: time.optional(),
});

export const fileListing = z.object({
	folders: z.array(z.string()).describe("The folders of `data.folders` in node.yaml"),
	isRestricted: z
		.boolean()
		.describe(
			"Whether `data.folders` is set, so that dashboard sessions cannot use files outside those folders",
		),
	entries: z
		.array(entry)
		.describe(
			"Folders, then files, by name. It omits hidden names, the node's own files, and links that lead out of the allowed folders",
		),
});

export type FileEntry = z.infer<typeof entry>;
export type FileListing = z.infer<typeof fileListing>;

export interface FileService {
	list(params: z.infer<typeof fileListRequest>): Promise<FileListing>;
	/** Checks a path that a dashboard session has named. @throws AlthingError `file.not_allowed` */
	requireAllowed(path: string): Promise<void>;
}
