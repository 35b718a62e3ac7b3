/** The `backup.*` methods. They are for admins only, because a file's size can depend on records. */
import { z } from "zod";
import { checkedFiles } from "../../api/operations/backups.ts";
import { BACKUP_CHECK_MS } from "../../api/untimedMethods.ts";
import { defineMethod } from "../registry.ts";

export const backupMethods = [
	defineMethod({
		name: "backup.check",
		summary:
			"Verify the journal, blobs and embeddings, and return the digests that a backup's copy must have",
		roles: [],
		params: z.strictObject({}),
		result: checkedFiles,
		errors: ["backup.damaged_source"],
		timeoutMs: BACKUP_CHECK_MS,
		service: "backups",
	}),
] as const;
