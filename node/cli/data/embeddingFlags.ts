/** The flags that declare text and image columns, for `train` and `data describe`. */
import { type Command, Option } from "commander";
import { repeated } from "../common/arguments.ts";

export interface EmbeddingFlags {
	readonly text?: readonly string[] | undefined;
	readonly image?: readonly string[] | undefined;
	readonly encoder?: readonly string[] | undefined;
}

const FLAGS = {
	"--text <column>": "column that contains free text; repeatable",
	"--image <column>": "column that contains the paths of image files, relative to the table; repeatable",
	"--encoder <name|folder>":
		"pretrained encoder, which is downloaded if necessary; pass one for text and one for images (default: the installed encoder if there is only one, or hashed-words)",
};

export function withEmbeddingFlags(command: Command): Command {
	for (const [flags, description] of Object.entries(FLAGS))
		command.addOption(new Option(flags, description).argParser(repeated).conflicts(["description", "data"]));
	return command;
}
