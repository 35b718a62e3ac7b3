/** The Python that tests start: the first in PATH, where `.ci/install python` puts its own, or `ALTHING_PYTHON`. */
import { spawnSync } from "node:child_process";

const ASK = `
import importlib.util, json, os, sys
prefixes = sorted({sys.prefix, sys.base_prefix})
print(json.dumps([os.path.join(sys.prefix, "bin/python3"), prefixes, bool(importlib.util.find_spec("numpy"))]))
`;

export interface TestPython {
	/** The program inside its environment, because a sandbox does not see a link or shim that leads there. */
	readonly program: string;
	/** The folders of its environment. */
	readonly prefixes: readonly string[];
	readonly hasNumpy: boolean;
}

export function findPython(): TestPython {
	const given = process.env.ALTHING_PYTHON ?? "python3";
	const { status, stdout } = spawnSync(given, ["-c", ASK], { encoding: "utf8" });
	if (status !== 0) return { program: given, prefixes: [], hasNumpy: false };

	const [program, prefixes, hasNumpy] = JSON.parse(stdout);
	return { program, prefixes, hasNumpy };
}
