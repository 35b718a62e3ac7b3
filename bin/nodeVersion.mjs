/** The oldest Node.js that runs the package. Earlier releases of Node.js 26 have a compiler fault. */
export const MIN_NODE = [26, 15, 1];

export function isNewEnough() {
	const parts = process.versions.node.split(".").map((part) => Number.parseInt(part, 10));
	const differs = MIN_NODE.findIndex((least, place) => parts[place] !== least);
	return differs === -1 || parts[differs] > MIN_NODE[differs];
}
