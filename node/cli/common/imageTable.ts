/** The table that lists a folder's images. It is stored in that folder, and is useless without it. */
export const IMAGE_TABLE = "althing-images.csv";
