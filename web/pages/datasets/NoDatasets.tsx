/** Says how to get a first dataset. */
import { href } from "../../route.ts";
import { may } from "../../rpc/session.ts";

/** It has two segments, so that it is not the page of a dataset. */
export const REGISTER_HREF = href(["datasets", "new", "file"]);

export function NoDatasets() {
	return (
		<>
			There are no datasets yet.{" "}
			{may("data.add") ? (
				<a href={REGISTER_HREF}>Register the first one.</a>
			) : (
				"Ask an admin to register a file."
			)}{" "}
			A member that has no data of its own can use the datasets that other members publish.
		</>
	);
}
