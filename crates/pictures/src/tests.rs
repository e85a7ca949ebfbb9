//! Tests that resize generated pictures and decode the results.

use image::codecs::jpeg::JpegEncoder;
use image::codecs::png::PngEncoder;
use image::codecs::webp::WebPEncoder;
use image::{DynamicImage, ImageEncoder as _, Rgba, RgbaImage};
use moxcms::ColorProfile;

use super::*;

const RED: [u8; 4] = [200, 60, 40, 255];
const BLUE: [u8; 4] = [40, 60, 200, 255];
/// Exif with one entry: orientation 6, which is a quarter turn clockwise.
const QUARTER_TURN: &[u8] = b"MM\0*\0\0\0\x08\0\x01\x01\x12\0\x03\0\0\0\x01\0\x06\0\0\0\0\0\0";

/// Returns a picture with one colour on the left and one on the right, and grain that makes its
/// file large.
fn halves(width: u32, height: u32, left: [u8; 4], right: [u8; 4]) -> DynamicImage {
    let mut seed = 1_u32;
    let pixel = |x, _| {
        let mut pixel = if x < width / 2 { left } else { right };
        for colour in &mut pixel[..3] {
            seed = seed.wrapping_mul(1_664_525).wrapping_add(1_013_904_223);
            *colour = colour.saturating_add(seed.to_be_bytes()[0] % 41).saturating_sub(20);
        }
        Rgba(pixel)
    };
    RgbaImage::from_fn(width, height, pixel).into()
}

fn jpeg(picture: &DynamicImage, prepare: impl FnOnce(&mut JpegEncoder<&mut Vec<u8>>)) -> Vec<u8> {
    let mut file = Vec::new();
    let mut encoder = JpegEncoder::new_with_quality(&mut file, 90);
    prepare(&mut encoder);
    picture.to_rgb8().write_with_encoder(encoder).unwrap();
    file
}

/// Returns the mean of 8 by 8 pixels at this position, which is given in percent of the width and
/// height.
fn colour_at(made: &ResizedFile, x: u32, y: u32) -> [u32; 4] {
    let pixels = image::load_from_memory(&made.file).unwrap().into_rgba8();
    assert_eq!(pixels.dimensions(), (made.width, made.height));
    let x = made.width * x / 100;
    let y = made.height * y / 100;
    let sum = |channel| (0..64).map(|n| u32::from(pixels[(x + n % 8, y + n / 8)][channel])).sum();
    [0, 1, 2, 3].map(|channel| -> u32 { sum(channel) }).map(|sum| sum / 64)
}

#[track_caller]
fn assert_close(actual: [u32; 4], expected: [u8; 4]) {
    let is_close = actual.iter().zip(expected).all(|(a, b)| a.abs_diff(b.into()) <= 7);
    assert!(is_close, "{actual:?} is not {expected:?}");
}

#[test]
fn a_photo_is_resized_to_three_sizes_that_each_fit_their_pixel_and_byte_limits() {
    let sizes = make_sizes(&jpeg(&halves(1800, 1200, RED, BLUE), |_| ())).unwrap();
    let shapes: Vec<_> = sizes.iter().map(|it| (it.size, it.width, it.height)).collect();
    let expected =
        [(Size::Thumbnail, 240, 160), (Size::Small, 800, 534), (Size::Large, 1600, 1067)];
    assert_eq!(shapes, expected);
    for (made, target) in sizes.iter().zip(TARGETS.iter().rev()) {
        assert!(made.format == ImageFormat::Jpeg && made.file.len() <= target.bytes);
        assert_close(colour_at(made, 20, 50), RED);
        assert_close(colour_at(made, 80, 50), BLUE);
    }
}

#[test]
fn a_detailed_photo_is_scaled_down_to_just_under_its_byte_limit() {
    let block = |x: u32, y: u32| {
        let [red, green, blue, _] =
            (x / 3 * 997 + y / 3).wrapping_pow(3).wrapping_mul(2_654_435_761).to_be_bytes();
        Rgba([red, green, blue, 255])
    };
    let sizes = make_sizes(&jpeg(&RgbaImage::from_fn(600, 800, block).into(), |_| ())).unwrap();
    let small = sizes.iter().find(|it| it.size == Size::Small).unwrap();
    assert!(small.width < 600 && (37_000..=46_000).contains(&small.file.len()), "{}", small.width);
}

#[test]
fn a_photo_that_the_camera_stored_on_its_side_is_turned_upright() {
    let file =
        jpeg(&halves(600, 400, RED, BLUE), |it| it.set_exif_metadata(QUARTER_TURN.into()).unwrap());
    let sizes = make_sizes(&file).unwrap();
    assert_eq!(sizes.len(), 2);
    for made in sizes {
        assert!(made.width < made.height);
        assert_close(colour_at(&made, 50, 20), RED);
        assert_close(colour_at(&made, 50, 80), BLUE);
    }
}

#[test]
fn colours_of_a_display_p3_photo_are_converted_to_srgb() {
    let profile = ColorProfile::new_display_p3().encode().unwrap();
    let file = jpeg(&halves(600, 400, RED, BLUE), |it| it.set_icc_profile(profile).unwrap());
    // The expected colour was computed with the conversion matrices in CSS Color Level 4.
    assert_close(colour_at(&make_sizes(&file).unwrap()[0], 20, 50), [217, 42, 23, 255]);
}

/// Regression test: Chromium displayed the original WebP sideways, while its thumbnail was upright.
#[test]
fn even_a_tiny_rotated_webp_gets_an_upright_copy_for_the_large_size() {
    let mut file = Vec::new();
    let mut encoder = WebPEncoder::new_lossless(&mut file);
    encoder.set_exif_metadata(QUARTER_TURN.into()).unwrap();
    halves(30, 20, RED, BLUE).write_with_encoder(encoder).unwrap();
    let large = make_sizes(&file).unwrap().pop().unwrap();
    assert_eq!((large.size, large.width, large.height), (Size::Large, 20, 30));
}

/// Regression test: the resized copies of such pictures were far darker than their originals. A
/// linear 50 is 122 in sRGB.
#[test]
fn the_gamma_of_a_png_or_of_a_greyscale_icc_profile_is_converted_to_srgb() {
    let dark = halves(600, 400, [50, 50, 50, 255], BLUE).into_luma8();
    let mut with_gamma = Vec::new();
    let mut with_profile = Vec::new();
    let mut encoder = png::Encoder::new(&mut with_gamma, 600, 400);
    encoder.set_source_gamma(png::ScaledFloat::new(1.0));
    encoder.write_header().unwrap().write_image_data(&dark).unwrap();
    let mut encoder = JpegEncoder::new_with_quality(&mut with_profile, 90);
    encoder.set_icc_profile(ColorProfile::new_gray_with_gamma(1.0).encode().unwrap()).unwrap();
    dark.write_with_encoder(encoder).unwrap();
    for file in [with_gamma, with_profile] {
        assert_close(colour_at(&make_sizes(&file).unwrap()[0], 20, 50), [122, 122, 122, 255]);
    }
}

#[test]
fn an_rgb_profile_in_a_cmyk_file_is_ignored() {
    let picture = halves(600, 400, RED, BLUE).into_rgb8();
    let inks = picture.pixels().flat_map(|it| [255 - it[0], 255 - it[1], 255 - it[2], 0]);
    let mut file = Vec::new();
    let mut encoder = jpeg_encoder::Encoder::new(&mut file, 90);
    encoder.add_icc_profile(&ColorProfile::new_display_p3().encode().unwrap()).unwrap();
    encoder.encode(&inks.collect::<Vec<_>>(), 600, 400, jpeg_encoder::ColorType::Cmyk).unwrap();
    assert_close(colour_at(&make_sizes(&file).unwrap()[0], 20, 50), RED);
}

#[test]
fn a_photo_that_is_almost_opaque_becomes_a_jpeg() {
    let mut file = Vec::new();
    halves(600, 400, RED, [40, 60, 200, 254])
        .write_with_encoder(PngEncoder::new(&mut file))
        .unwrap();
    assert!(make_sizes(&file).unwrap().iter().all(|it| it.format == ImageFormat::Jpeg));
}

#[test]
fn resizing_keeps_transparency_and_the_colour_of_transparent_pixels_does_not_bleed() {
    let picture = halves(600, 400, RED, [0, 255, 0, 0]);
    let mut png = Vec::new();
    let mut webp = Vec::new();
    picture.write_with_encoder(PngEncoder::new(&mut png)).unwrap();
    picture.write_with_encoder(WebPEncoder::new_lossless(&mut webp)).unwrap();
    for file in [png, webp] {
        let sizes = make_sizes(&file).unwrap();
        assert_eq!([sizes[0].size, sizes[1].size], [Size::Thumbnail, Size::Small]);
        for made in sizes {
            assert_close(colour_at(&made, 20, 50), RED);
            assert_eq!([colour_at(&made, 20, 50)[3], colour_at(&made, 80, 50)[3]], [255, 0]);
            let pixels = image::load_from_memory(&made.file).unwrap().into_rgba8();
            assert!(pixels.pixels().all(|it| it[3] < 32 || it[1] < 110), "a green fringe");
        }
    }
}

#[test]
fn a_tiny_picture_is_not_resized_and_a_thin_one_stays_at_least_one_pixel_high() {
    assert_eq!(make_sizes(&jpeg(&halves(40, 30, RED, BLUE), |_| ())).unwrap(), []);
    let sizes = make_sizes(&jpeg(&halves(9000, 1, RED, BLUE), |_| ())).unwrap();
    assert_eq!((sizes[0].width, sizes[0].height), (320, 1));
}

#[test]
fn an_oversized_corrupt_or_animated_picture_is_refused() {
    let png = |side, is_animated| {
        let mut file = Vec::new();
        let mut encoder = png::Encoder::new(&mut file, side, side);
        if is_animated {
            encoder.set_animated(1, 0).unwrap();
        }
        let mut writer = encoder.write_header().unwrap();
        if is_animated {
            writer.write_image_data(&[0]).unwrap();
        } else {
            writer.write_chunk(png::chunk::IDAT, &[0x78, 0x9c, 0xff, 0xff]).unwrap();
        }
        drop(writer);
        file
    };
    assert!(matches!(make_sizes(&png(30_000, false)), Err(Error::TooLarge)));
    assert!(matches!(make_sizes(&png(9, false)), Err(Error::Library(_))));
    assert!(matches!(make_sizes(&png(1, true)), Err(Error::Animated)));
    assert!(matches!(make_sizes(b"no picture"), Err(Error::Library(_))));
}

/// Returns a small JPEG whose header declares this size.
fn jpeg_declaring(
    width: u16,
    height: u16,
    prepare: fn(&mut jpeg_encoder::Encoder<&mut Vec<u8>>),
) -> Vec<u8> {
    let mut file = Vec::new();
    let mut encoder = jpeg_encoder::Encoder::new(&mut file, 90);
    encoder.set_sampling_factor(jpeg_encoder::SamplingFactor::R_4_4_4);
    prepare(&mut encoder);
    encoder.encode(&[128; 3 * 17 * 19], 17, 19, jpeg_encoder::ColorType::Rgb).unwrap();
    let at = file.windows(5).position(|it| it == [8, 0, 19, 0, 17]).unwrap() + 1;
    file[at..at + 4].copy_from_slice(&[height.to_be_bytes(), width.to_be_bytes()].concat());
    file
}

#[test]
fn the_memory_limit_accounts_for_each_kind_of_jpeg_encoding() {
    let fits = |width, height, prepare| check_size(&jpeg_declaring(width, height, prepare)).is_ok();
    assert!(fits(10_000, 10_000, |_| ()));
    assert!(fits(8000, 6000, |it| it.set_progressive(true)));
    assert!(!fits(9000, 7000, |it| it.set_progressive(true)));
    // With these tables, the encoder writes a scan for each component.
    assert!(!fits(9000, 7000, |it| it.set_optimized_huffman_tables(true)));
    assert!(fits(9000, 7000, |it| {
        it.set_progressive(true);
        it.set_sampling_factor(jpeg_encoder::SamplingFactor::R_4_2_0);
    }));
}

/// Regression test: a PNG of 30 000 000 by 1 pixels had 29 kB, and took 642 MB to decode.
#[test]
fn a_png_is_refused_from_its_header_if_its_dimensions_or_memory_use_are_too_large() {
    let refusal = |width, height, depth| {
        let mut file = Vec::new();
        let mut encoder = png::Encoder::new(&mut file, width, height);
        encoder.set_color(png::ColorType::Rgba);
        encoder.set_depth(depth);
        encoder.write_header().unwrap().write_chunk(png::chunk::IDAT, &[0x78, 0x9c]).unwrap();
        check_size(&file).err().map(|it| it.to_string())
    };
    let eight = png::BitDepth::Eight;
    let sixteen = png::BitDepth::Sixteen;
    assert!(refusal(30_000_000, 1, eight).unwrap().contains("65535 pixels on a side"));
    assert!(refusal(1, 30_000_000, eight).is_some());
    assert!(refusal(8000, 6000, sixteen).unwrap().contains("448 MiB"));
    assert_eq!(refusal(10_000, 10_000, eight), None);
    assert!(check_size(b"no picture").is_ok(), "other faults are not its concern");
}

/// Regression test: a picture above 32 megapixels got no thumbnail, so the original was used
/// instead.
#[test]
fn a_48_megapixel_photo_gets_a_thumbnail() {
    let mut file = Vec::new();
    let grey = vec![90; 8000 * 6000];
    jpeg_encoder::Encoder::new(&mut file, 80)
        .encode(&grey, 8000, 6000, jpeg_encoder::ColorType::Luma)
        .unwrap();
    let thumbnail = make_sizes(&file).unwrap().remove(0);
    assert_eq!((thumbnail.size, thumbnail.width, thumbnail.height), (Size::Thumbnail, 213, 160));
    assert_close(colour_at(&thumbnail, 50, 50), [90, 90, 90, 255]);
}

#[test]
fn a_small_file_with_very_many_pixels_is_still_scaled_down() {
    let mut file = Vec::new();
    image::GrayImage::new(4000, 3000).write_with_encoder(PngEncoder::new(&mut file)).unwrap();
    assert!(file.len() < TARGETS[0].bytes);
    let large = make_sizes(&file).unwrap().pop().unwrap();
    assert_eq!((large.size, large.width, large.height), (Size::Large, 1600, 1200));
}

#[test]
fn a_panic_during_picture_processing_is_returned_as_an_error() {
    let result = catching_panics::<()>(|| panic!("caught: {}", panic_is_caught()));
    assert!(matches!(result, Err(Error::Panicked)) && !panic_is_caught());
    assert!(catching_panics(|| Ok(panic_is_caught())).unwrap());
}

#[test]
fn a_resized_jpeg_has_all_colours_in_one_baseline_scan() {
    for made in make_sizes(&jpeg(&halves(900, 600, RED, BLUE), |_| ())).unwrap() {
        let count = |marker| made.file.windows(2).filter(|it| *it == [0xff, marker]).count();
        assert_eq!((count(0xc0), count(0xda)), (1, 1), "{:?}", made.size);
    }
}

#[test]
fn a_jpeg_keeps_only_its_orientation_and_colours() {
    let segment = |marker: u8, data: &[u8]| {
        [&[0xff, marker], &u16::try_from(data.len() + 2).unwrap().to_be_bytes(), data].concat()
    };
    let plain = jpeg(&halves(24, 16, RED, BLUE), |encoder| {
        encoder.set_exif_metadata([QUARTER_TURN, b"Baker Street"].concat()).unwrap();
        encoder.set_icc_profile(b"a profile".to_vec()).unwrap();
    });
    let (body, end) = plain[2..].split_at(plain.len() - 4);
    let texts = [0xe1, 0xe2, 0xed, 0xfe].map(|marker| segment(marker, b"Baker Street")).concat();
    let file = [&plain[..2], &texts, body, &texts, end, b"Baker Street"].concat();

    let clean = without_metadata(&file.into()).unwrap();
    let has = |text: &[u8]| clean.windows(text.len()).any(|it| it == text);
    assert!(!has(b"Baker") && has(QUARTER_TURN) && has(b"a profile"));
    assert_eq!(image::load_from_memory(&clean).unwrap(), image::load_from_memory(&plain).unwrap());
    assert_eq!(without_metadata(&clean), Some(clean));
}
