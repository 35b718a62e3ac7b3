/** Reads a data directory's configuration for a command that root may be running. */
import { join } from "node:path";
import { CONFIG_FILE } from "../api/paths.ts";
import { loadConfig } from "../config/loadConfig.ts";
import type { NodeConfig } from "../config/schema.ts";
import { asOwnerOf } from "./directoryOwner.ts";

/**
 * Reads node.yaml as the directory's owner, who could have linked it to a file that only root may read.
 * @throws AlthingError `lifecycle.data_directory`, and as {@link loadConfig}
 */
export function loadOwnersConfig(dataDirectory: string): Promise<NodeConfig> {
	return asOwnerOf(dataDirectory, (own) => loadConfig(join(own, CONFIG_FILE)));
}
