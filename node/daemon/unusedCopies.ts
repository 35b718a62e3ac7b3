/** Makes the system service destroy the contents of root's copy of a file when its last dataset is removed or erased. */
import type { Datasets } from "../data/datasets.ts";
import { emptyUnusedCopies, locateServiceFolders } from "../lifecycle/serviceCopies.ts";
import type { NodeContext } from "./context.ts";

/** How often to check whether the command that holds a copy has ended. It may be killed before it can clean up. */
const RETRY_MS = 2000;

/** Also catches up on a removal that a crash has interrupted. Returns the function that stops it. */
export async function keepEmptyingCopies(
	{ directory, log }: Pick<NodeContext, "directory" | "log">,
	datasets: Pick<Datasets, "paths" | "onRemoved">,
): Promise<() => void> {
	if (directory !== locateServiceFolders().dataDirectory) return () => {};
	let retry: NodeJS.Timeout | undefined;

	const report = (err: unknown) =>
		log.error({ err }, "an unused copy of a data file was not emptied; `sudo althing data ls` deletes it");
	const sweep = async () => {
		try {
			const used = (await datasets.paths()).datasets.flatMap(({ paths }) => paths);
			const { isAnyHeld, errors } = emptyUnusedCopies(used);
			errors.forEach(report);
			clearTimeout(retry);
			if (isAnyHeld) retry = setTimeout(sweep, RETRY_MS).unref();
		} catch (error) {
			report(error);
		}
	};
	datasets.onRemoved(sweep);
	await sweep();
	return () => clearTimeout(retry);
}
