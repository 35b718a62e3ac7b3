/** `althing encoder`: manages the pretrained encoders in the data directory. It works whether or not the node runs. */
import type { Command } from "commander";
import { AlthingError } from "#crypto/error.ts";
import type { InstalledEncoder } from "../../encoders/installed.ts";
import { parseInteger } from "../common/arguments.ts";
import type { Bind } from "../common/session.ts";
import { table } from "../common/text.ts";

export function registerEncoder(program: Command, bind: Bind): void {
	const encoder = program.command("encoder").description("manage pretrained encoders for text and images");

	bind<{ name?: string; pixels?: number }>(
		encoder
			.command("add <name|folder>")
			.description(
				"install an ONNX encoder from a folder or from Hugging Face (uses HF_ENDPOINT and HF_TOKEN)",
			)
			.option("--name <name>", "name of the encoder in schemas (default: the model or folder name)")
			.option(
				"--pixels <count>",
				"width and height to resize images to (default: the model's input size)",
				parseInteger,
			),
		async (session, [source = ""], options) => {
			const { addEncoder } = await import("../data/encoders.ts");
			const { columnWith } = await import("../../encoders/installed.ts");
			const { stringify } = await import("yaml");
			const added = await addEncoder(session, source, options);
			const entry = stringify({ COLUMN: columnWith(added) }).trimEnd();
			session.out.result(
				viewOf(added),
				() => `Added ${added.name}. In a schema, a column uses it like this:\n\n${entry}`,
			);
		},
	);

	bind(encoder.command("ls").description("list the encoders"), async (session) => {
		const { encodersFolder } = await import("../data/encoders.ts");
		const { listEncoders } = await import("../../encoders/installed.ts");
		const encoders = (await listEncoders(encodersFolder(session))).map(viewOf);
		session.out.result({ encoders }, () =>
			table(
				["NAME", "KIND", "WIDTH", "PIXELS", "SHA256"],
				encoders.map(({ name, kind, width, pixels, sha256 }) => [name, kind, width, pixels, sha256]),
				"No encoders. Add one with althing encoder add.",
				session.out.colors.bold,
			),
		);
	});

	bind(
		encoder
			.command("rm <name|hash>")
			.description("delete an encoder; predictions, exports and `data extend` then fail if they need it"),
		async (session, [given = ""]) => {
			const { encodersFolder, findEncoder, inDataDirectory } = await import("../data/encoders.ts");
			const { encodersFolderOf, listEncoders, removeEncoder } = await import("../../encoders/installed.ts");
			const found = findEncoder(await listEncoders(encodersFolder(session)), given);
			if (found === undefined)
				throw new AlthingError(
					"encoder.not_found",
					`There is no encoder ${given}. List them with \`althing encoder ls\`.`,
				);
			await inDataDirectory(session, (directory) => removeEncoder(encodersFolderOf(directory), found));
			session.out.result(viewOf(found), ({ name }) => `Removed ${name}.`);
		},
	);
}

function viewOf({ name, sha256, recipe }: InstalledEncoder) {
	const { kind, width } = recipe;
	return { name, kind, width, ...(recipe.kind === "image" && { pixels: recipe.pixels }), sha256 };
}
