/** Lets the processes of a test find pyreadstat where `.ci/install python` has put it. */
import { spawnSync } from "node:child_process";
import { delimiter } from "node:path";
import { afterAll, beforeAll, vi } from "vitest";

const PYTHONPATH = [process.env.ALTHING_PYTHON_PACKAGES, process.env.PYTHONPATH]
	.filter(Boolean)
	.join(delimiter);
const LOOK = "import sys, importlib.util as u; sys.exit(not all(map(u.find_spec, ['pandas', 'pyreadstat'])))";

export const HAS_PYREADSTAT =
	spawnSync("python3", ["-c", LOOK], { env: { ...process.env, PYTHONPATH } }).status === 0;

/** Applies to the tests of the calling file. */
export function usePyreadstat(): void {
	beforeAll(() => void vi.stubEnv("PYTHONPATH", PYTHONPATH));
	afterAll(() => void vi.unstubAllEnvs());
}
