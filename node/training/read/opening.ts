/** Tells the node how to read a file that has no schema yet. */
import type { FileFormat } from "../../api/data/fileFormat.ts";
import type { Run } from "../run.ts";
import { measuredLayout } from "./fileFormat.ts";
import type { Planned } from "./filePlan.ts";

/** Returns the file for `train.open`, and the part of it that `data.add` needs too. */
export function describeOpening(
	{ path, options, request }: Run,
	{
		plan,
		hidden,
		fileFormats,
	}: Pick<Planned, "plan" | "hidden"> & { readonly fileFormats: readonly FileFormat[] },
) {
	const { decimal, sheet, person = request.file.person } = options;
	const { label } = plan;
	const reading = {
		...(sheet === undefined ? {} : { sheet }),
		...(decimal === undefined ? {} : { decimal }),
		...(options.encoding && { encoding: options.encoding }),
		...measuredLayout(fileFormats, options.layout),
		// Unlike a schema's `ignore`, a mapping stays at this node.
		...(hidden.length > 0 && { mapping: { ignore: [...hidden] } }),
	};
	const file = {
		path,
		header: [...plan.header],
		...(label === undefined ? {} : { label }),
		...(person === undefined ? {} : { person }),
		...(options.stream && { stream: true }),
		...reading,
	};
	return { reading, file };
}
