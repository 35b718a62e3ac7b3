/** Lets tests find the programs that `.ci/install` has put in reports/. */
import { existsSync } from "node:fs";
import { delimiter, join } from "node:path";
import { ROOT } from "./placement.ts";

/** Adds them to this process's environment. A folder of packages that is already named there stays. */
export function useInstalledPrograms(): void {
	process.env.PATH = [join(ROOT, "reports/bin"), process.env.PATH].join(delimiter);
	for (const name of ["python", "ray", "flower", "oldflower", "flare", "tensorboard"]) {
		const folder = join(ROOT, "reports", name);
		if (existsSync(folder)) process.env[`ALTHING_${name.toUpperCase()}_PACKAGES`] ??= folder;
	}
}
