/** The `file.*` methods: the files that an admin can choose in the dashboard. */
import { fileListing, fileListRequest } from "../../api/data/files.ts";
import { defineMethod } from "../registry.ts";

export const fileMethods = [
	defineMethod({
		name: "file.list",
		summary: "List the folders that the operator has allowed in `data.folders`, or the contents of one",
		roles: [],
		params: fileListRequest,
		result: fileListing,
		errors: ["file.not_allowed", "file.unreadable_folder", "file.too_many_entries"],
		service: "files",
	}),
] as const;
