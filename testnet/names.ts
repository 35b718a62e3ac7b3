/** Fictional names for the testnet's organizations. */
const NAMES = [
	"North Clinic",
	"Harbor Hospital",
	"Lakeside Medical Center",
	"Eastgate University Hospital",
	"Saint Brigid Infirmary",
	"Pine Valley Health",
	"Riverbend Clinic",
	"Old Town Hospital",
	"Highland Regional",
	"Southport Medical",
	"Westfield Children's Hospital",
	"Granite Falls Clinic",
	"Meadowbrook Hospital",
	"Cedar Point Health",
	"Silverlake Institute",
	"Ashford General",
	"Coral Bay Hospital",
	"Fernhill Clinic",
	"Kingsbridge Infirmary",
	"Summit Research Hospital",
] as const;

/** Returns the name of the organization at an index from 0, and a slug for file names. Further laps are numbered. */
export function organizationName(index: number): { name: string; slug: string } {
	const lap = Math.floor(index / NAMES.length);
	const name = `${NAMES[index % NAMES.length]}${lap === 0 ? "" : ` ${lap + 1}`}`;
	return { name, slug: name.toLowerCase().replace(/[^a-z\d]+/g, "-") };
}
