/** Keeps secure aggregation readable without the domain logic in src/ and without the other protocols. */
import type { Import } from "./graph.ts";
import { contains, under } from "./paths.ts";

/** Secure aggregation and everything that it depends on. These files may import only each other, and packages. */
const SELF_CONTAINED = [
	"crypto/",
	...under("protocols/", "aggregation/ decision/ contract effects memberSet replyQuota wait wire"),
];

/** Returns why an import would add a file to the dependencies of secure aggregation, if it does. Type imports count too. */
export function findAggregationProblem({ file, target }: Import): string | undefined {
	const isListed = (one: string) => SELF_CONTAINED.some((path) => contains(path, one));
	if (!isListed(file) || isListed(target)) return undefined;
	return `secure aggregation and its dependencies must not import ${target}. Pass the value in, or move it to crypto/aggregation/`;
}
