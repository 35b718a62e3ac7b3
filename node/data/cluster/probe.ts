/** A worker's half of `althing doctor`. */
import { access, constants } from "node:fs/promises";
import { stampOf } from "../sources/location.ts";
import type { ProbedSet } from "./messages.ts";

/** Whether each file is readable and has its registered size. Comparing contents takes a pass. */
export async function canRead({ location }: ProbedSet): Promise<boolean> {
	if (location.kind !== "folder") return false;
	try {
		for (const { path, sizeBytes } of location.files) {
			await access(path, constants.R_OK);
			if ((await stampOf(path)).sizeBytes !== sizeBytes) return false;
		}
		return true;
	} catch {
		return false;
	}
}
