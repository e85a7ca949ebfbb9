//! Encodes pixels as JPEG or PNG, which every browser and every mail program shows.

use color_quant::NeuQuant;
use firstcome_domain::image::ImageFormat;
use image::DynamicImage;
use jpeg_encoder::SamplingFactor;
use png::{ColorType, Compression};

use crate::Error;

/// The JPEG qualities that are tried, in this order.
const QUALITIES: [u8; 4] = [82, 65, 48, 32];
/// The colour quantizer builds its palette from every tenth pixel, as the algorithm's author recommends.
const PALETTE_SAMPLING: i32 = 10;
/// The lowest alpha value that counts as opaque. It is below 255 because image editors leave nearly
/// opaque pixels behind, and the palette quantizer does not reproduce 255 exactly.
pub(crate) const OPAQUE_FROM: u8 = 248;

/// Encodes pixels at the highest quality that fits into `bytes_max`. If none fits, returns the lowest
/// quality, although it is too large. Transparent pictures become PNG. Others become JPEG, unless
/// `prefers_lossless` is set and a PNG fits.
pub(crate) fn best_within(
    pixels: &DynamicImage,
    prefers_lossless: bool,
    bytes_max: usize,
) -> Result<(ImageFormat, Vec<u8>), Error> {
    if prefers_lossless || pixels.has_alpha() {
        let color = if pixels.has_alpha() { ColorType::Rgba } else { ColorType::Rgb };
        let file = png(pixels, color, pixels.as_bytes(), &[])?;
        if file.len() <= bytes_max {
            return Ok((ImageFormat::Png, file));
        }
    }
    if pixels.has_alpha() {
        return Ok((ImageFormat::Png, png_with_palette(pixels)?));
    }
    let mut file = Vec::new();
    for quality in QUALITIES {
        file = jpeg(pixels, quality)?;
        if file.len() <= bytes_max {
            break;
        }
    }
    Ok((ImageFormat::Jpeg, file))
}

fn jpeg(pixels: &DynamicImage, quality: u8) -> Result<Vec<u8>, Error> {
    let side = |pixels| u16::try_from(pixels).map_err(Error::library);
    let width = side(pixels.width())?;
    let height = side(pixels.height())?;
    let mut file = Vec::new();
    let mut encoder = jpeg_encoder::Encoder::new(&mut file, quality);
    encoder.set_sampling_factor(SamplingFactor::R_4_2_0);
    // With optimised Huffman tables, this encoder writes one scan per colour, which some decoders garble.
    let color = jpeg_encoder::ColorType::Rgb;
    encoder.encode(pixels.as_bytes(), width, height, color).map_err(Error::library)?;
    Ok(file)
}

/// Encodes RGBA pixels as an indexed PNG with 255 colours. Entry 0 of the palette is reserved for
/// fully transparent pixels.
fn png_with_palette(pixels: &DynamicImage) -> Result<Vec<u8>, Error> {
    let (all, _) = pixels.as_bytes().as_chunks::<4>();
    let visible: Vec<u8> = all.iter().filter(|it| it[3] > 0).flatten().copied().collect();
    let quantizer = NeuQuant::new(PALETTE_SAMPLING, 255, &visible);
    let mut palette = vec![[0; 4]];
    palette.extend(quantizer.color_map_rgba().as_chunks::<4>().0);
    for entry in palette.iter_mut().filter(|it| it[3] >= OPAQUE_FROM) {
        entry[3] = u8::MAX;
    }
    let index_of = |pixel: &[u8; 4]| match pixel[3] {
        0 => 0,
        _ => u8::try_from(quantizer.index_of(pixel) + 1).unwrap_or(u8::MAX),
    };
    png(pixels, ColorType::Indexed, &all.iter().map(index_of).collect::<Vec<_>>(), &palette)
}

/// Writes `samples` as a PNG with the dimensions of `pixels`. Only an indexed PNG has a `palette`.
fn png(
    pixels: &DynamicImage,
    color: ColorType,
    samples: &[u8],
    palette: &[[u8; 4]],
) -> Result<Vec<u8>, Error> {
    let mut file = Vec::new();
    let mut encoder = png::Encoder::new(&mut file, pixels.width(), pixels.height());
    encoder.set_color(color);
    encoder.set_compression(Compression::Balanced);
    if color == ColorType::Indexed {
        encoder.set_filter(png::Filter::NoFilter);
        encoder.set_palette(palette.iter().flat_map(|it| &it[..3]).copied().collect::<Vec<_>>());
        encoder.set_trns(palette.iter().map(|it| it[3]).collect::<Vec<_>>());
    }
    let mut writer = encoder.write_header().map_err(Error::library)?;
    writer.write_image_data(samples).and_then(|()| writer.finish()).map_err(Error::library)?;
    Ok(file)
}
