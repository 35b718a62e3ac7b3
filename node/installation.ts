/** Where this installation keeps the files that ship beside the code. */
import { join } from "node:path";

/** The folder that holds configs/, data/, docs/ and sdk/. In a clone this file is in node/, and in a build in dist/. */
const INSTALLATION = join(import.meta.dirname, "..");

/**
 * Returns the absolute path of a shipped file, which differs between a clone, an npm package and the other forms.
 * @param path such as `configs/althing-gpu.conf`
 */
export function locateShipped(path: string): string {
	return join(INSTALLATION, path);
}
