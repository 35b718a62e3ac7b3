/** Methods that read the audit log. */
import { z } from "zod";
import { toHex } from "#crypto/encoding/cbor.ts";
import { anyEntrySchema, type Entry } from "#src/audit/entry.ts";
import { entryQuerySchema, pageOf } from "../../audit/pages.ts";
import { defineMethod } from "../registry.ts";

const index = z.int().min(0);

export const auditLogMethods = [
	defineMethod({
		name: "audit.entries",
		summary:
			"List the newest matching audit log entries, or those from a given index; pass `next` to continue",
		roles: ["privacy_officer", "auditor"],
		params: entryQuerySchema,
		result: z.object({ entries: z.array(anyEntrySchema), next: index, size: index }),
		handler: ({ services, signal }, query) => pageOf(services.auditLog, query, signal),
	}),
	defineMethod({
		name: "audit.show",
		summary: "Show one audit log entry with its Merkle leaf hash",
		roles: ["privacy_officer", "auditor"],
		params: z.strictObject({ index }),
		result: z.object({ entry: anyEntrySchema, leafHash: z.string() }),
		errors: ["audit.not_found"],
		handler: async ({ services: { auditLog } }, { index }) => {
			const leafHash = toHex(await auditLog.subtreeHash(0, index));
			const [entry] = await auditLog.latest(1, { from: index, to: index + 1 });
			return { entry: entry as Entry, leafHash };
		},
	}),
] as const;
