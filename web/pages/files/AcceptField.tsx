/** Lets the user confirm a file that the node has stopped at. */
import type { RpcError } from "../../rpc/error.ts";

export function isAcceptable(error: RpcError | undefined): boolean {
	return error?.code === "data.not_records" || error?.code === "data.unlikely_values";
}

export function AcceptField() {
	return (
		<label>
			<input type="checkbox" name="accept" /> Use the file anyway, even if rows look like totals or notes, or
			many values do not fit the schema (--accept)
		</label>
	);
}
