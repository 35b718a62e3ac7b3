/** The oldest Node.js that runs the package. */
export const MIN_NODE = [24, 7];

export function isNewEnough() {
	const [major, minor] = process.versions.node.split(".").map(Number);
	return major > MIN_NODE[0] || (major === MIN_NODE[0] && minor >= MIN_NODE[1]);
}
